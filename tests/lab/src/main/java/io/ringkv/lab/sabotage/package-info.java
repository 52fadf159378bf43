/**
 * Builds of RingKV in which one thing is wrong, to prove that the lab sees it. Everything here is put around the parts of a
 * server or a client from outside; neither has a switch for it.
 */
package io.ringkv.lab.sabotage;
