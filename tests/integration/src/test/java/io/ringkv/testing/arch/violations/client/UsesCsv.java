package io.ringkv.testing.arch.violations.client;

import de.siegmar.fastcsv.writer.CsvWriter;

/** Breaks a rule on purpose: CSV only in import and export. */
public final class UsesCsv {
    final Class<?> other = CsvWriter.class;
}
