/** How commands wait for the cluster. */
package io.ringkv.cli.poll;
