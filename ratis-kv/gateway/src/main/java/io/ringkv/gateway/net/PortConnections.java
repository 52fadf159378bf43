package io.ringkv.gateway.net;

import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import io.ringkv.auth.Caller;
import io.ringkv.auth.rules.UserShare;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.UserCounts;
import io.ringkv.process.rpc.LimitedServerChannel;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The connections of one port, and each user's share of them. Thread-safe; each call comes from the loop of its
 * channel.
 */
public final class PortConnections {
    private static final AttributeKey<PortConnections> PORT = AttributeKey.valueOf(PortConnections.class, "port");

    private final LongSupplier limits;
    private final Map<Channel, Integer> users = new ConcurrentHashMap<>();
    private final UserCounts counts = new UserCounts();
    private int open;

    PortConnections(LongSupplier limits) {
        this.limits = limits;
    }

    /** Counts a connection until it closes, and returns an error if it is beyond the limit. */
    synchronized @Nullable RingKvException add(Channel channel) {
        if (!LimitedServerChannel.isExcess(channel)) {
            open++;
            channel.attr(PORT).set(this);
            var unused = channel.closeFuture().addListener(closed -> remove(channel));
            return null;
        }
        return new RingKvException(
                ErrorCode.TOO_MANY_CONNECTIONS,
                "The port has reached its limit of " + limits.getAsLong() + " connections");
    }

    /**
     * Counts a connection for the user who has signed in on it.
     *
     * @throws RingKvException TOO_MANY_CONNECTIONS; the connection then closes after its replies
     */
    public static void assign(Channel channel, Caller caller) {
        int user = caller.connectionsTag();
        channel.attr(GatewayConnection.USER).set(caller);
        PortConnections port = channel.attr(PORT).get();
        if (port == null || !channel.isOpen() || Integer.valueOf(user).equals(port.users.get(channel))) {
            return;
        }
        port.count(channel, user);
        channel.pipeline().get(GatewayConnection.class).chargeTo(caller);
    }

    private synchronized void count(Channel channel, int user) {
        release(channel);
        long own = counts.of(user);
        long limit = limits.getAsLong();
        if (UserShare.isUsedUp(own, open - 1, limit)) {
            channel.pipeline().get(GatewayConnection.class).finish();
            throw new RingKvException(
                    ErrorCode.TOO_MANY_CONNECTIONS, UserShare.describe(own, limit, "connections of the port"));
        }
        users.put(channel, user);
        counts.add(user, 1);
    }

    private synchronized void remove(Channel channel) {
        open--;
        release(channel);
    }

    private void release(Channel channel) {
        Integer user = users.remove(channel);
        if (user != null) {
            counts.add(user, -1);
        }
    }
}
