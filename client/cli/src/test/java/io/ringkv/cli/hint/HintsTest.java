package io.ringkv.cli.hint;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.CommandRun;
import io.ringkv.cli.MemoryClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.Answer;
import io.ringkv.rpc.ChangeReply;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class HintsTest {
    private final MemoryClient client = new MemoryClient();

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            KEYS *                    | ringkv scan PREFIX --keys-only
            help keys                 | ringkv scan PREFIX --keys-only
            SET k v                   | use set
            set k v EX 30             | --ttl 30s
            scan 0 MATCH a*           | no cursor
            -p 6379 get k             | --endpoints HOST:PORT
            member list -w table      | ringkv server list
            endpoint status           | ringkv status
            snapshot save file        | ringkv backup create
            lease keep-alive 1        | ringkv lease renew
            user grant-role ada admin | ringkv user grant
            get a z                   | ringkv scan --start
            get k -w json             | -o json
            get k --rev=4             | --revision N
            watch k --rev 4           | --from-revision N
            """)
    void wordsOfOtherToolsAreUsageErrorsThatNameTheEquivalent(String command, String hint) {
        CommandRun run = run(command);

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.out()).isEmpty();
        assertThat(run.err()).contains(hint);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"scan", "scan -o json", "count", "get", "get --prefix", "del", "del --prefix", "export --prefix"
            })
    void anAsteriskGetsAHintOnlyIfNothingMatches(String command) {
        run("put user/1 ada");
        CommandRun plain = run(command + " nothing");
        CommandRun glob = run(command + " user/*");

        assertThat(glob.exitCode()).isEqualTo(plain.exitCode());
        assertThat(glob.out()).isEqualTo(plain.out());
        assertThat(glob.err()).contains("wildcard", "--prefix 'user/'");
        assertThat(plain.err()).doesNotContain("wildcard");

        run("put user/* literal");
        assertThat(run(command + " user/*").err()).doesNotContain("wildcard");
    }

    @Test
    void scanSaysThatItTakesNoCursor() {
        assertThat(run("scan 0").err()).contains("not a cursor");
        assertThat(run("scan 0 -q").err()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"user, shop", "role, shops"})
    void deletingAnUnknownNameSucceedsAndSuggestsTheNearest(String kind, String nearest) {
        Answer.Builder answer = Answer.newBuilder();
        answer.getAccessBuilder().getRulesBuilder().addUsersBuilder().setName("shop");
        answer.getAccessBuilder().getRulesBuilder().addRolesBuilder().setName("shops");
        client.answers = question -> answer.build();
        client.changeReply = ChangeReply.getDefaultInstance();

        CommandRun run = run(kind + " delete shpo");

        assertThat(run.exitCode()).isZero();
        assertThat(run.out()).isEqualTo("Nothing changed: there is no " + kind + " shpo.\n");
        assertThat(run.err()).contains("Did you mean " + nearest + "?", "ringkv " + kind + " list");

        client.answers = question -> {
            throw new RingKvException(ErrorCode.NO_ENDPOINT_REACHABLE, "No manager answers");
        };
        assertThat(run(kind + " delete shpo").exitCode()).isZero();
    }

    private CommandRun run(String command) {
        return CommandRun.of(client, command.split(" ", -1));
    }
}
