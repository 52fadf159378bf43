package io.ringkv.bench;

import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import java.io.IOException;
import java.util.Collections;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BiFunction;
import site.ycsb.DB;
import site.ycsb.WorkloadException;
import site.ycsb.measurements.Measurements;
import site.ycsb.workloads.CoreWorkload;

/**
 * YCSB's core workload on {@link YcsbBinding}. It runs in the generator, so that its client is as warm as the others.
 */
final class Ycsb {
    private static final int LOAD_THREADS = 64;

    private final Properties properties = new Properties();
    private final DB database;

    /** Loads the records. */
    Ycsb(RingKvClient client, int records) throws Exception {
        database = new YcsbBinding(client, status -> {
            if (!status.isOk()) {
                throw PeerCalls.failure(new IOException(status.getName()));
            }
        });
        properties.setProperty("recordcount", Integer.toString(records));
        properties.setProperty("operationcount", "0");
        properties.setProperty("requestdistribution", "zipfian");
        Measurements.setProperties(properties);
        CoreWorkload inserts = coreWorkload(1);
        Callable<Boolean> insert = () -> inserts.doInsert(database, null);
        ExecutorService threads = Executors.newFixedThreadPool(LOAD_THREADS);
        for (Future<Boolean> inserted : threads.invokeAll(Collections.nCopies(records, insert))) {
            inserted.get();
        }
        threads.shutdown();
    }

    /** Returns a blocking operation that reads a record or updates one of its fields. */
    BiFunction<Bytes, Bytes, CompletableFuture<?>> workload(double readShare) throws WorkloadException {
        CoreWorkload workload = coreWorkload(readShare);
        return (key, value) -> CompletableFuture.completedFuture(workload.doTransaction(database, null));
    }

    private CoreWorkload coreWorkload(double readShare) throws WorkloadException {
        properties.setProperty("readproportion", Double.toString(readShare));
        properties.setProperty("updateproportion", Double.toString(1 - readShare));
        CoreWorkload workload = new CoreWorkload();
        workload.init(properties);
        return workload;
    }
}
