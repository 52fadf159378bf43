package io.ringkv.etcd.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import com.ibm.etcd.api.AuthRoleGrantPermissionRequest;
import io.ringkv.auth.rules.AccessChanges;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessRules;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** The replies and errors of etcd 3.5. */
class KeyspaceUsersTest {
    private KeyspaceUsers users = new KeyspaceUsers("a", AccessRules.getDefaultInstance());

    private void change(Function<KeyspaceUsers, AccessChange.Builder> decision) {
        users = new KeyspaceUsers(
                "a", AccessChanges.apply(users.rules(), decision.apply(users).build()));
    }

    private void assertRefused(Function<KeyspaceUsers, AccessChange.Builder> decision, String text) {
        assertThatThrownBy(() -> change(decision)).hasMessageEndingWith("etcdserver: " + text);
    }

    private static AuthRoleGrantPermissionRequest grant(String permission) throws TextFormat.ParseException {
        return TextFormat.parse("name: 'r' perm { " + permission + " }", AuthRoleGrantPermissionRequest.class);
    }

    @Test
    void rootIsNeededToEnableAuthenticationAndStaysWhileItIsEnabled() {
        assertRefused(KeyspaceUsers::enable, "root user does not exist");
        change(each -> each.addUser("root", null));
        assertRefused(KeyspaceUsers::enable, "root user does not have root role");
        change(each -> each.grantRole("root", "root"));
        change(KeyspaceUsers::enable);

        assertRefused(each -> each.deleteUser("root"), "invalid auth management");
        assertRefused(each -> each.deleteRole("root"), "invalid auth management");
        assertRefused(each -> each.revokeRole("root", "root"), "invalid auth management");

        change(KeyspaceUsers::disable);
        change(each -> each.deleteUser("root"));
        assertThat(users.rules()).isEqualTo(AccessRules.getDefaultInstance());
    }

    @Test
    void namesMustExistOrBeNew() {
        change(each -> each.addUser("u", null));
        change(each -> each.addRole("r"));

        assertRefused(each -> each.addUser("", null), "user name is empty");
        assertRefused(each -> each.addUser("u", null), "user name already exists");
        assertRefused(each -> each.addRole(""), "role name is empty");
        assertRefused(each -> each.addRole("r"), "role name already exists");
        assertRefused(each -> each.deleteUser("x"), "user name not found");
        assertRefused(each -> each.grantRole("u", "x"), "role name not found");
        assertRefused(each -> each.revokeRole("u", "r"), "role is not granted to the user");
        change(each -> each.grantRole("u", "r"));
        change(each -> each.deleteRole("r"));
        assertThat(users.rolesOf("u")).isEmpty();
    }

    @Test
    void aPermissionIsShownAsItWasLastGrantedUntilItIsRevoked() throws Exception {
        change(each -> each.addRole("r"));
        for (String keys : List.of(
                "key: 'k'",
                "key: 'k' range_end: 'l'",
                "key: 'k' range_end: 'x'",
                "key: 'k' range_end: '\\0'",
                "key: '\\0' range_end: '\\0'",
                "key: '\\377' range_end: '\\0'")) {
            AuthRoleGrantPermissionRequest first = grant("permType: READWRITE " + keys);
            AuthRoleGrantPermissionRequest last = grant("permType: WRITE " + keys);
            change(each -> each.grantPermission(first));
            change(each -> each.grantPermission(last));
            assertThat(users.permissionsOf("r")).containsExactly(last.getPerm());
            change(each -> each.revokePermission(
                    "r", last.getPerm().getKey(), last.getPerm().getRangeEnd()));
        }
        AuthRoleGrantPermissionRequest backwards = grant("key: 'b' range_end: 'a'");
        assertRefused(each -> each.grantPermission(backwards), "invalid auth management");
        assertRefused(
                each -> each.revokePermission("r", ByteString.copyFromUtf8("k"), ByteString.EMPTY),
                "permission is not granted to the role");
    }

    @Test
    void aSnapshotUnderTheClustersAuthenticationHasOnlyItsCallerAndRoot() throws Exception {
        AccessRules rules = TextFormat.parse(
                "enabled: true users { name: 'ann' roles: 'admin' } users { name: 'bob' roles: 'admin' } users { name: 'b/root' }",
                AccessRules.class);

        assertThat(new KeyspaceUsers("a", rules).forSnapshot("ann").build())
                .isEqualTo(TextFormat.parse(
                        "enabled: true users { name: 'ann' roles: 'root' } users { name: 'root' roles: 'root' certificate: true }",
                        AccessRules.class));
    }
}
