/**
 * The compatibility gate: compares this build with what {@code scripts/compat/make-fixtures} recorded of each release.
 *
 * <p>{@code Recorder} and the classes it uses are also compiled against the release, so they use neither AssertJ nor
 * other test classes.
 */
package io.ringkv.testing.compat;
