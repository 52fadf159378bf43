package io.ringkv.manager.identity;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ManagerId;
import io.ringkv.manager.state.Clusters;
import io.ringkv.process.DataDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class QuarantineTest {

    @Test
    void keepsTheAddressesOfTheInitialMembersIfTheManagerHasStoredNone(@TempDir Path path) throws IOException {
        assertThat(addressesAfterReset(path, List.of()))
                .contains(
                        Clusters.manager(2).clientAddress(), Clusters.manager(3).clientAddress());
    }

    @Test
    void prefersTheStoredAddressesBecauseTheyAreNewer(@TempDir Path path) throws IOException {
        assertThat(addressesAfterReset(path, List.of("127.0.0.1:7001"))).containsExactly("127.0.0.1:7001");
    }

    private static List<String> addressesAfterReset(Path path, List<String> stored) throws IOException {
        ManagerIdentity removed = ManagerIdentity.fresh(new ManagerId(1))
                .withBootstrapRecord(Clusters.bootstrapRecord(3, 6, 3))
                .asMember()
                .asGone();
        try (DataDirectory<ManagerIdentity> directory =
                DataDirectory.open(path, new ManagerIdentityFormat(), () -> removed)) {
            KnownAddresses.read(path).write(stored);

            Quarantine.begin(directory, path.resolve("raft"), () -> new ManagerId(9));

            assertThat(directory.identity()).isEqualTo(ManagerIdentity.fresh(new ManagerId(9)));
        }
        return KnownAddresses.read(path).all();
    }
}
