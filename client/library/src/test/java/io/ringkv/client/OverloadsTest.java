package io.ringkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.error.RingKvException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each overload for {@code String} or {@code byte[]} does what the method for {@link Bytes} does. */
final class OverloadsTest {

    private static final Map<Class<?>, Object> OTHER_ARGUMENTS = Map.of(
            long.class, 7L,
            Expectation.class, Expectation.revision(3),
            ReadOptions.class, ReadOptions.defaults().withTimeout(Duration.ofSeconds(1)),
            WriteOptions.class, WriteOptions.defaults().withTimeout(Duration.ofSeconds(1)));

    private final List<Object> calls = new ArrayList<>();

    /** Implements the abstract methods, as a client written for the first release does, and locks. */
    private final RingKvClient client = (RingKvClient) Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {RingKvClient.class}, (proxy, method, arguments) -> {
                if (method.isDefault() && !method.getName().equals("lock")) {
                    return InvocationHandler.invokeDefault(proxy, method, arguments);
                }
                calls.add(List.of(method.getName(), List.of(arguments)));
                return CompletableFuture.completedFuture(null);
            });

    @ParameterizedTest
    @ValueSource(classes = {RingKvClient.class, BlockingRingKvClient.class})
    void clientsMakeTheSameCall(Class<?> type) throws ReflectiveOperationException {
        Object target = type == RingKvClient.class ? client : new BlockingRingKvClient(client);
        for (Method overload : overloadsOf(type)) {
            calls.clear();
            overload.invoke(target, arguments(overload));
            withBytes(overload).invoke(target, arguments(withBytes(overload)));

            assertThat(calls).as("%s", overload).hasSize(2).containsOnly(calls.get(0));
        }
    }

    @Test
    void batchesHoldTheSameOperation() throws ReflectiveOperationException {
        for (Method overload : overloadsOf(Batch.Builder.class)) {
            Batch.Builder actual = Batch.builder();
            Batch.Builder expected = Batch.builder();
            overload.invoke(actual, arguments(overload));
            withBytes(overload).invoke(expected, arguments(withBytes(overload)));

            assertThat(actual.build().toOperation())
                    .as("%s", overload)
                    .isEqualTo(expected.build().toOperation());
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {ScanRequest.class, Expectation.class})
    void factoriesReturnEqualValues(Class<?> type) throws ReflectiveOperationException {
        for (Method overload : overloadsOf(type)) {
            assertThat(overload.invoke(null, arguments(overload)))
                    .as("%s", overload)
                    .isEqualTo(withBytes(overload).invoke(null, arguments(withBytes(overload))));
        }
    }

    @Test
    void arraysAreCopied() {
        byte[] array = {1};
        CompletableFuture<?> unused = client.multiGet(array, array);
        array[0] = 2;

        Bytes key = Bytes.wrap(new byte[] {1});
        assertThat(calls).containsExactly(List.of("multiGet", List.of(List.of(key, key), ReadOptions.defaults())));
    }

    @ParameterizedTest
    @ValueSource(chars = {Character.MIN_HIGH_SURROGATE, Character.MAX_LOW_SURROGATE})
    void anUnpairedSurrogateIsRejected(char surrogate) {
        assertThatThrownBy(() -> client.put("😀" + surrogate, "value"))
                .isInstanceOf(RingKvException.class)
                .hasMessageContaining("unpaired surrogate at index 2");
        assertThat(calls).isEmpty();
    }

    private static List<Method> overloadsOf(Class<?> type) {
        List<Method> overloads = Stream.of(type.getMethods())
                .filter(method -> !method.getName().matches("connect|joinSnapshot"))
                .filter(method -> Stream.of(method.getParameterTypes()).anyMatch(OverloadsTest::isPlain))
                .toList();
        assertThat(overloads).isNotEmpty();
        return overloads;
    }

    private static boolean isPlain(Class<?> type) {
        return type == String.class || type == byte[].class;
    }

    private static Method withBytes(Method overload) throws NoSuchMethodException {
        Class<?>[] types = Stream.of(overload.getParameterTypes())
                .map(type -> isPlain(type) ? Bytes.class : type)
                .toArray(Class<?>[]::new);
        return overload.getDeclaringClass().getMethod(overload.getName(), types);
    }

    /** Keys and values differ by position, so that swapped arguments are noticed. */
    private static Object[] arguments(Method method) {
        List<Object> arguments = new ArrayList<>();
        for (Class<?> type : method.getParameterTypes()) {
            Bytes bytes = Bytes.utf8("ä" + arguments.size());
            Map<Class<?>, Object> forms =
                    Map.of(Bytes.class, bytes, String.class, bytes.toUtf8(), byte[].class, bytes.toByteArray());
            arguments.add(forms.getOrDefault(type, OTHER_ARGUMENTS.get(type)));
        }
        return arguments.toArray();
    }
}
