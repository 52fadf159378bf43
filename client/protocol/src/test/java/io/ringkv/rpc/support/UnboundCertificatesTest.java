package io.ringkv.rpc.support;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnboundCertificatesTest {
    private static final KeyspaceAlarm FENCE = KeyspaceMirrors.alarmOf(
            KeyspaceMirrors.fenceOf(KeyspaceMirror.newBuilder().setTag(9).build()));

    private static KeyspaceRecord shop(String fields) throws TextFormat.ParseException {
        String text = fields.replace("SAME", "tag: 5 source { name: 'shop' }")
                .replace("FENCED", "alarms { corrupt: true member: " + FENCE.getMember() + " }")
                .replace("UNSEALED", "unsealed_fences: " + FENCE.getMember());
        return TextFormat.parse("name: 'shop' id: 1 state: OPEN " + text, KeyspaceRecord.class);
    }

    private static AccessRules rules(String text) throws TextFormat.ParseException {
        return TextFormat.parse(text, AccessRules.class);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            an original             | ""                                   | ""                              | true
            a mirror of etcd        | mirror { tag: 5 }                    | ""                              | true
            one of another name     | mirror { source { name: 'mall' } }   | ""                              | true
            a restored one of etcd  | mirror { restore_revision: 7 }       | ""                              | false
            a restored keyspace     | origins { id: 2 }                    | ""                              | false
            one that is confirmed   | origins { id: 2 }                    | id: 1                           | true
            its origin is confirmed | origins { id: 2 }                    | id: 2                           | false
            a mirror                | mirror { SAME }                      | ""                              | false
            an admin confirms it    | former_mirror { SAME forced: true }  | id: 1 tag: 5                    | true
            before its switch       | mirror { SAME }                      | id: 1 tag: 5 after_switch: true | false
            after its switch        | former_mirror { SAME }               | id: 1 tag: 5 after_switch: true | true
            forced after an abort   | former_mirror { SAME forced: true }  | id: 1 tag: 5 after_switch: true | false
            a switch has begun      | FENCED UNSEALED                      | ""                              | true
            it has ended            | FENCED                               | ""                              | false
            fenced since confirmed  | former_mirror { SAME } FENCED        | id: 1 tag: 5                    | false
            confirmed since fenced  | former_mirror { SAME } FENCED        | id: 1 tag: 9                    | true
            a mirror again          | mirror { SAME }                      | id: 1 tag: 4                    | false
            """)
    void aCopyOpensOnlyWithAConfirmationOfItsPresentRole(String name, String record, String confirmed, boolean opens)
            throws TextFormat.ParseException {
        AccessRules rules = rules("confirmed_keyspaces { name: 'shop' " + confirmed + " }");

        assertThat(UnboundCertificates.open(rules, shop(record))).as(name).isEqualTo(opens);
    }

    @ParameterizedTest
    @CsvSource({"accepted: true, true", "accepted: false, false", "accepted: true copy_remains: true, false"})
    void anotherOwnerOfTheNameClosesEvenAConfirmedKeyspace(String life, boolean opens)
            throws TextFormat.ParseException {
        AccessRules rules = rules("confirmed_keyspaces { name: 'shop' id: 1 } deleted_keyspaces { name: 'mall' }"
                + " deleted_keyspaces { name: 'shop' " + life + " } deleted_keyspaces { name: 'shop' accepted: true }");

        assertThat(UnboundCertificates.open(rules, shop(""))).isEqualTo(opens);
    }

    @ParameterizedTest
    @CsvSource({"certificate: true, true", "certificate: false, false", "certificate: true roles: \"admin\", false"})
    void theNoticeNamesOnlyKeyspacesWhoseUsersAreAffected(String user, boolean isNamed)
            throws TextFormat.ParseException {
        AccessRules rules = rules("users { name: 'kube' keyspace: 'shop' " + user + " }");

        assertThat(UnboundCertificates.notice(rules, List.of(shop("FENCED"))).isPresent())
                .isEqualTo(isNamed);
        assertThat(UnboundCertificates.notice(rules, List.of(shop("")))).isEmpty();
    }

    @Test
    void theNoticeIsBounded() throws TextFormat.ParseException {
        KeyspaceRecord fenced = shop("FENCED");
        AccessRules.Builder rules = AccessRules.newBuilder();
        List<KeyspaceRecord> all = IntStream.range(100, 200)
                .mapToObj(number -> fenced.toBuilder().setName("t" + number).build())
                .toList();
        all.forEach(each -> rules.addUsersBuilder()
                .setName(each.getName() + "/root")
                .setKeyspace(each.getName())
                .setCertificate(true));

        assertThat(UnboundCertificates.notice(rules.build(), all).orElseThrow())
                .contains("t119", "ringkv keyspace accept-certificates NAME", "ringkv tls issue --keyspace-id")
                .doesNotContain("t120");
    }
}
