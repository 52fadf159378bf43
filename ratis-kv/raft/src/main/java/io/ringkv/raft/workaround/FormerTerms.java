package io.ringkv.raft.workaround;

import static io.ringkv.raft.workaround.RatisInternals.field;
import static io.ringkv.raft.workaround.RatisInternals.type;

import java.lang.reflect.Field;
import java.util.Map;
import java.util.NavigableMap;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.BiWeakValueCache;
import org.jspecify.annotations.Nullable;

/**
 * Frees the heap that Ratis keeps for each election: the configuration with which the term began, and a cache of the
 * term's log positions. Thread-safe.
 *
 * <p>Invariant: a member keeps every configuration to which a truncation can return it.
 */
public final class FormerTerms {
    private static final Field MANAGER = field(RatisInternals.STATE.getType(), "configurationManager");
    private static final Field CONFIGURATIONS = field(MANAGER.getType(), "configurations");

    /** For each term, a map with weak values. It removes collected values only while that term is being used. */
    static final Map<?, ?> POSITIONS = (Map<?, ?>) read(
            field(BiWeakValueCache.class, "map"),
            read(field(type("org.apache.ratis.server.protocol.TermIndex$Impl"), "CACHE"), null));

    /** Its monitor guards the configurations. */
    private final Object manager;

    private final NavigableMap<Long, ?> configurations;

    @SuppressWarnings("unchecked")
    public FormerTerms(RaftServer.Division division) {
        this.manager = read(MANAGER, read(RatisInternals.STATE, division));
        this.configurations = (NavigableMap<Long, ?>) read(CONFIGURATIONS, manager);
    }

    /**
     * Call it for each committed configuration, because every term begins with one. The configuration before it is kept
     * too, because a received snapshot removes the committed one for a moment.
     */
    public void forgetBefore(long committedIndex) {
        // Ratis compares positions by value, so it only has to allocate some of them again.
        POSITIONS.clear();
        synchronized (manager) {
            Long previous = configurations.lowerKey(committedIndex);
            if (previous != null) {
                configurations.headMap(previous).clear();
            }
        }
    }

    int configurationCount() {
        synchronized (manager) {
            return configurations.size();
        }
    }

    private static Object read(Field field, @Nullable Object owner) {
        try {
            return field.get(owner);
        } catch (IllegalAccessException e) {
            throw new LinkageError("The field " + field.getName() + " of Ratis is not accessible", e);
        }
    }
}
