/** Commands that show the changes of keys, as they happen or afterwards. */
package io.ringkv.cli.watch;
