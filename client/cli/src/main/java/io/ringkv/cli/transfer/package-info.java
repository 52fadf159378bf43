/** Bulk import and export as JSON lines or tab-separated values, with digests for comparing data sets. */
package io.ringkv.cli.transfer;
