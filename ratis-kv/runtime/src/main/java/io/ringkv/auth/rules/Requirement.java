package io.ringkv.auth.rules;

/** Who may do something. Each constant from {@link #USER} on also meets the ones before it. */
public enum Requirement {
    /** Any user who is signed in. */
    USER,
    /** A user with the role admin. */
    ADMIN,
    /** A server or manager of the cluster. */
    MEMBER
}
