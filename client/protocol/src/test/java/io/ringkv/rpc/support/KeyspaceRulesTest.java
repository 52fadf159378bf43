package io.ringkv.rpc.support;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.ringkv.rpc.AccessRules;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class KeyspaceRulesTest {
    private static List<String> differences(String saved, String present) throws TextFormat.ParseException {
        return KeyspaceRules.missing(
                TextFormat.parse(saved, AccessRules.class),
                "shop",
                TextFormat.parse(present, AccessRules.class),
                "shop");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "users { name: 'shop/stranger' roles: 'shop/root' } | User shop/stranger",
                "roles { name: 'shop/orders' } | Role shop/orders",
                "roles { name: 'reports' grants { keyspace: 'shop' read: true } } | The right of role reports",
                "users { name: 'billing' roles: 'shop/orders' } | The access of user billing",
                "users { name: 'billing' keyspace: 'shop' } | The access of user billing"
            })
    void whatOnlyOneSideHasIsNamed(String rules, String name) throws TextFormat.ParseException {
        assertThat(differences(rules, "")).containsExactly(name + " is missing.");
        assertThat(differences("", rules)).containsExactly(name + " is not in the backup.");
        assertThat(differences(rules, rules)).isEmpty();
    }

    @Test
    void aUserOfTheClusterDiffersOnlyInWhatConcernsTheKeyspace() throws TextFormat.ParseException {
        String role = "roles { name: 'reports' grants { keyspace: 'shop' read: true } }";
        String user = role + "users { name: 'billing' keyspace: 'shop' %s }";

        assertThat(differences(user.formatted("roles: 'reports'"), user.formatted("")))
                .containsExactly("The access of user billing differs from the backup.");
        assertThat(differences(user.formatted("roles: 'other/orders'"), user.formatted("")))
                .isEmpty();
    }

    @Test
    void aProtectionThatTheBackupLacksIsNamed() throws TextFormat.ParseException {
        assertThat(differences("", "protected_keyspaces: 'shop'"))
                .containsExactly("Keyspace shop was open to everybody, and is now protected.");
        assertThat(differences("", "enabled: true")).isEmpty();
    }
}
