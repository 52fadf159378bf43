/** The test kit, for users and for RingKV itself: embedded clusters, link faults, history recording and checkers. */
package io.ringkv.testing;
