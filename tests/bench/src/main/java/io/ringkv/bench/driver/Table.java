package io.ringkv.bench.driver;

import io.ringkv.bench.Step;
import java.util.ArrayList;
import java.util.List;

/**
 * A table of the performance page. Its rows decide which steps are measured, and in which order.
 *
 * @param axis what the columns vary, if the table has a plot; otherwise empty
 * @param options with the table's defaults
 */
record Table(String name, Schedule schedule, Options options, List<Column> columns, List<Row> rows, String axis) {
    /** How the stores share the machine. */
    enum Schedule {
        /** Each store is started, loaded and warmed up once, and has all its rounds while no other store runs. */
        ALONE,
        /**
         * Likewise, but the stores keep running and take turns in each round. For stores that cost the same when idle.
         */
        SIDE_BY_SIDE,
        /** Each turn starts its store, loads it, warms it up, and deletes it at the end. */
        ONE_AT_A_TIME,
        /** Each turn has an empty directory, and its step starts the servers. */
        COLD
    }

    /** @param load appended to the step of each row, such as {@code :8:8} */
    record Column(String title, Store store, String load) {
        Column(Store store) {
            this(store.title(), store, "");
        }

        Step step(Row row) {
            return Step.parse(row.step() + load);
        }
    }

    /** @param figure its name in the result of the step */
    record Row(String label, String step, String figure, String unit) {}

    Table plottedBy(String variable) {
        return new Table(name, schedule, options, columns, rows, variable);
    }

    /** Applies {@code --stores}, and for {@code --baseline} adds the first column once more. */
    Table selected() {
        List<String> names = stores().stream().map(Store::name).toList();
        List<String> wanted = options.has("--stores") ? options.list("--stores") : names;
        if (!names.containsAll(wanted)) {
            throw new IllegalArgumentException("--stores " + options.text("--stores") + " does not fit the table "
                    + name + ", which has " + String.join(",", names));
        }
        List<Column> chosen = new ArrayList<>(columns);
        chosen.removeIf(column -> !wanted.contains(column.store().name()));
        if (options.has("--baseline")) {
            Column first = chosen.get(0);
            if (!first.store().isRingKv() || !axis.isEmpty()) {
                throw new IllegalArgumentException(
                        "--baseline needs a table without a plot whose first store is RingKV");
            }
            chosen.add(1, new Column(first.store().asBaseline()));
        }
        // A ratio is taken within a round, so both builds have to run.
        boolean takesTurns = schedule == Schedule.ALONE && options.has("--baseline");
        return new Table(name, takesTurns ? Schedule.SIDE_BY_SIDE : schedule, options, chosen, rows, axis);
    }

    List<Store> stores() {
        return columns.stream().map(Column::store).distinct().toList();
    }

    /**
     * The stores in the order of a round. Every second round runs backwards, so that no store always follows the same
     * one.
     */
    List<Store> turns(int round) {
        List<Store> stores = new ArrayList<>();
        stores().forEach(store -> stores.add(round % 2 == 1 ? stores.size() : 0, store));
        return stores;
    }

    /** The steps of one turn. */
    List<Step> steps(Store store) {
        return columns.stream()
                .filter(column -> column.store().equals(store))
                .flatMap(column -> rows.stream().map(column::step))
                .filter(store::supports)
                .distinct()
                .toList();
    }
}
