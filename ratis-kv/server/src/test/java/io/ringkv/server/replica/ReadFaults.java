package io.ringkv.server.replica;

import io.ringkv.store.engine.ShardEngine;
import io.ringkv.store.engine.ShardEngines;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.FileSystemException;
import java.util.concurrent.atomic.AtomicInteger;

/** Engines that cannot read a snapshot for the first few times, as if too many files were open. */
final class ReadFaults {
    private final ShardEngines real;
    private final AtomicInteger left;

    ReadFaults(ShardEngines real, int count) {
        this.real = real;
        this.left = new AtomicInteger(count);
    }

    /** How many are still to come. */
    int left() {
        return left.get();
    }

    ShardEngines engines() {
        return around(ShardEngines.class, real, "verify");
    }

    private <T> T around(Class<T> type, T inner, String reading) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    if (method.getName().equals(reading) && left.getAndUpdate(count -> Math.max(0, count - 1)) > 0) {
                        throw new FileSystemException("snapshot", null, "Too many open files");
                    }
                    Object result = call(inner, method, arguments);
                    return result instanceof ShardEngine engine ? around(ShardEngine.class, engine, "load") : result;
                }));
    }

    private static Object call(Object inner, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(inner, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
