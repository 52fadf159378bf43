/** Sign-in, the stored access rules and the audit log of a server or manager. */
@NullMarked
package io.ringkv.auth;

import org.jspecify.annotations.NullMarked;
