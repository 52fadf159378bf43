package io.ringkv.gateway.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PortConnectionsTest {
    @Test
    void aNewConnectionToAFullPortDisplacesOnlyTheOldestExcessOne() {
        PortConnections port = new PortConnections(1, 2);
        List<EmbeddedChannel> channels =
                Stream.generate(EmbeddedChannel::new).limit(4).toList();

        assertThat(channels.stream().map(channel -> port.add(channel) == null))
                .containsExactly(true, false, false, false);
        assertThat(channels).map(EmbeddedChannel::isOpen).containsExactly(true, false, true, true);
        channels.get(0).finish();
        assertThat(port.add(new EmbeddedChannel())).isNull();
    }
}
