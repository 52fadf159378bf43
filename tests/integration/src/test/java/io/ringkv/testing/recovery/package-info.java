/** A model test of backups, restores and undos. */
package io.ringkv.testing.recovery;
