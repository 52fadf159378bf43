/**
 * Variants of RingKV with one deliberate bug each, to prove that the lab detects them. They wrap the parts of a server
 * or a client from outside; the product has no switch for any of them.
 */
package io.ringkv.lab.sabotage;
