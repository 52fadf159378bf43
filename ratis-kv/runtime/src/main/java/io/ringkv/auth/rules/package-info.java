/** What the access rules allow, and how they change. Pure. */
@NullMarked
package io.ringkv.auth.rules;

import org.jspecify.annotations.NullMarked;
