/** Records the operations of clients in a user's test and checks that they are linearizable. */
package io.ringkv.testing.record;
