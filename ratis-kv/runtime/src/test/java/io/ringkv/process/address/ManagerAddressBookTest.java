package io.ringkv.process.address;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import java.util.List;
import org.junit.jupiter.api.Test;

class ManagerAddressBookTest {
    private final ManagerAddressBook book = new ManagerAddressBook();

    ManagerAddressBookTest() {
        book.setRegistered(List.of(manager(1, "a"), manager(2, "b")));
    }

    @Test
    void followsManagersThatHaveSwappedAddresses() {
        List<ManagerRecord> swapped = List.of(manager(1, "b"), manager(2, "a"));

        assertThat(book.learn(swapped)).isEqualTo(swapped);
        assertThat(book.learn(swapped)).isEmpty();
        assertThat(book.all()).isEqualTo(swapped);
    }

    @Test
    void ignoresACopyWhileTheOriginalAnswers() {
        assertThat(book.learn(List.of(manager(1, "copy"), manager(1, "a")))).isEmpty();
        assertThat(book.current(manager(1, "a"))).isEqualTo(manager(1, "a"));
    }

    @Test
    void keepsWhatItFoundUntilTheRegisteredAddressChanges() {
        book.learn(List.of(manager(1, "c")));
        book.setRegistered(List.of(manager(1, "a")));
        assertThat(book.all()).containsExactly(manager(1, "c"));
        assertThat(book.clientAddresses()).containsExactly("c:1", "a:1");

        book.setRegistered(List.of(manager(1, "d")));
        assertThat(book.all()).containsExactly(manager(1, "d"));
    }

    private static ManagerRecord manager(int id, String host) {
        return new ManagerRecord(new ManagerId(id), "m" + id, host + ":1", host + ":2", host + ":3");
    }
}
