/** Records what the clients of a user's test do, and judges it. */
package io.ringkv.testing.record;
