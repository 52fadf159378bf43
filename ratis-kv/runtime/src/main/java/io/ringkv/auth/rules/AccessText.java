package io.ringkv.auth.rules;

import com.google.protobuf.TextFormat;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.PasswordHash;
import io.ringkv.rpc.PrefixGrant;
import io.ringkv.rpc.User;
import io.ringkv.rpc.UserToken;

/** Shows rules and changes without their secrets. */
public final class AccessText {

    private AccessText() {}

    /** The rules as an admin may see them. */
    public static AccessRules visible(AccessRules rules, boolean withHashes) {
        AccessRules.Builder visible = rules.toBuilder().clearMemberSecret();
        if (!withHashes) {
            for (User.Builder user : visible.getUsersBuilderList()) {
                user.getTokensBuilderList().forEach(UserToken.Builder::clearDigest);
                if (user.hasPassword()) {
                    user.setPassword(PasswordHash.getDefaultInstance());
                }
            }
        }
        return visible.build();
    }

    /** One line for the history and the audit log. */
    public static String of(AccessChange change) {
        String name = change.getName();
        return switch (change.getChangeCase()) {
            case DELETE_KEYSPACE -> "delete the users and roles of keyspace " + name;
            case END_KEYSPACE ->
                "record the deletion of keyspace " + name
                        + switch (change.getEndKeyspace().getUsers()) {
                            case KEEP -> ", and keep its users";
                            case KEEP_IF_LEFT -> ", and end the access to it unless it has left users";
                            default -> ", and end the access to it";
                        };
            case CONTINUE_KEYSPACE -> "give keyspace " + name + " the certificates and grants of its source";
            case ACCEPT_CERTIFICATES ->
                (change.getAcceptCertificates() ? "accept" : "refuse") + " the earlier certificates of keyspace "
                        + name;
            case CONFIRM_KEYSPACE ->
                (change.getConfirmKeyspace().getId() == 0 ? "no longer confirm" : "confirm")
                        + " that the name of keyspace " + name + " has had no other owner elsewhere";
            case SET_TICKET ->
                (change.getSetTicket() == 0 ? "cancel" : "announce") + " a change of the users of keyspace " + name;
            case SET_ENABLED -> change.getSetEnabled() ? "enable authentication" : "disable authentication";
            case ADD_USER ->
                "add user " + name + " with roles " + change.getAddUser().getRolesList();
            case DELETE_USER -> "delete user " + name;
            case SET_PASSWORD -> "set the password of user " + name;
            case DELETE_PASSWORD -> "delete the password of user " + name;
            case SET_CERTIFICATE -> (change.getSetCertificate() ? "allow" : "forbid") + " certificates of user " + name;
            case SET_KEYSPACE -> "set the keyspace of user " + name + " to \"" + change.getSetKeyspace() + "\"";
            case ADD_TOKEN -> "add token " + change.getAddToken().getName() + " of user " + name;
            case DELETE_TOKEN -> "delete token " + change.getDeleteToken() + " of user " + name;
            case GRANT_ROLE -> "grant role " + change.getGrantRole() + " to user " + name;
            case REVOKE_ROLE -> "revoke role " + change.getRevokeRole() + " from user " + name;
            case ADD_ROLE -> "add role " + name;
            case DELETE_ROLE -> "delete role " + name;
            case GRANT_PREFIX -> "grant " + of(change.getGrantPrefix()) + " to role " + name;
            case REVOKE_PREFIX -> "revoke " + of(change.getRevokePrefix()) + " from role " + name;
            case SET_GRANT -> "give role " + name + " exactly " + of(change.getSetGrant());
            case SET_PROTECTED ->
                (change.getSetProtected() ? "enable" : "disable") + " authentication in keyspace " + name;
            case INSTALL_KEYSPACE ->
                "install " + change.getInstallKeyspace().getUsersCount() + " users and "
                        + change.getInstallKeyspace().getRolesCount() + " roles in keyspace " + name;
            case INSTALL ->
                "install " + change.getInstall().getUsersCount() + " users and "
                        + change.getInstall().getRolesCount() + " roles";
            case INSTALL_PART ->
                "add " + change.getInstallPart().getUsersCount() + " users and "
                        + change.getInstallPart().getRolesCount() + " roles";
            case SET_ROOT -> "set the user root of keyspace " + name + ", and enable authentication there";
            case CHANGE_NOT_SET -> "an unknown change";
        };
    }

    public static String of(PrefixGrant grant) {
        return (grant.getRead() ? "read " : "") + (grant.getRead() && grant.getWrite() ? "and " : "")
                + (grant.getWrite() ? "write " : "") + (grant.getRead() || grant.getWrite() ? "" : "no right ")
                + (grant.hasRangeEnd() ? "on key \"" : "on prefix \"") + TextFormat.escapeBytes(grant.getPrefix())
                + (grant.getRangeEnd().isEmpty() ? "" : "\" up to \"" + TextFormat.escapeBytes(grant.getRangeEnd()))
                + "\"" + (grant.getKeyspace().isEmpty() ? "" : " in keyspace " + grant.getKeyspace());
    }
}
