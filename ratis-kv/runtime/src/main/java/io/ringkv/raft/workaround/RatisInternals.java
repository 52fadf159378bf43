package io.ringkv.raft.workaround;

import java.lang.reflect.Field;
import java.lang.reflect.Method;

/** Opens the private members of Ratis' classes. One that this version of Ratis lacks is a {@link LinkageError}. */
final class RatisInternals {
    private RatisInternals() {}

    static Field field(Class<?> owner, String name) {
        try {
            Field field = owner.getDeclaredField(name);
            field.setAccessible(true);
            return field;
        } catch (NoSuchFieldException e) {
            throw new LinkageError("Ratis has no field " + owner.getSimpleName() + "." + name, e);
        }
    }

    static Method method(Class<?> owner, String name, Class<?>... parameters) {
        try {
            Method method = owner.getDeclaredMethod(name, parameters);
            method.setAccessible(true);
            return method;
        } catch (NoSuchMethodException e) {
            throw new LinkageError("Ratis has no method " + owner.getSimpleName() + "." + name, e);
        }
    }
}
