/** Bulk import and export as JSON, CSV or TSV, with digests for comparing data sets. */
package io.ringkv.cli.transfer;
