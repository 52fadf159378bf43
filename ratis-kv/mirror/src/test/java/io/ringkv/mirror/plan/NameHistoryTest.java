package io.ringkv.mirror.plan;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.protobuf.TextFormat;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.Lineages;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The keyspace 1 meets the source 4, or what has become of that. A life is written as its id, which is also its time,
 * with + if it is accepted, ! if a copy remains, and m if it was a mirror.
 */
final class NameHistoryTest {
    private static final String RECORDED = "source { name: 's' id: 3 history: 4 lineage { id: 4 epoch: 0 } }";
    private static final Map<String, String> KEYSPACES = Map.ofEntries(
            Map.entry("mirror", "id: 1 state: OPEN mirror { " + RECORDED + " }"),
            Map.entry("forced", "id: 1 state: OPEN former_mirror { forced: true " + RECORDED + " }"),
            Map.entry("promoted", "id: 1 state: OPEN former_mirror { " + RECORDED + " }"),
            Map.entry("deleted", "id: 4"),
            Map.entry("restored", "id: 5 state: OPEN origins { id: 4 epoch: 0 }"),
            Map.entry("another", "id: 6 state: OPEN"));

    private static KeyspaceRecord keyspace(String kind) throws Exception {
        return TextFormat.parse(Objects.requireNonNull(KEYSPACES.get(kind)), KeyspaceRecord.class);
    }

    private static Sides sides(KeyspaceRecord target, KeyspaceRecord source) {
        KeyspaceMirror.Source identity = KeyspaceMirror.Source.newBuilder()
                .setName("s")
                .setId(3)
                .setHistory(source.getId())
                .setLineage(Lineages.of(source))
                .build();
        return new Sides("s", 2, target, new Head(identity, source.getRevision(), source));
    }

    private static List<DeletedKeyspace> lives(String text) {
        return Splitter.on(' ')
                .omitEmptyStrings()
                .splitToStream(text.replace("none", ""))
                .map(life -> DeletedKeyspace.newBuilder()
                        .setName("s")
                        .addIds(Long.parseLong(life.substring(0, 1)))
                        .setWallMillis(Long.parseLong(life.substring(0, 1)))
                        .setAccepted(life.contains("+"))
                        .setCopyRemains(life.contains("!"))
                        .setWasMirror(life.contains("m"))
                        .build())
                .toList();
    }

    private static AccessRules rules(String lives) {
        return AccessRules.newBuilder().addAllDeletedKeyspaces(lives(lives)).build();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            mirror   | none | deleted  | 4    | 4+!
            mirror   | 4+!  | deleted  | 4    | none
            mirror   | none | deleted  | none | none
            mirror   | none | deleted  | 4+   | none
            mirror   | none | deleted  | 4m   | none
            mirror   | none | another  | 4m   | 4+!m
            mirror   | 4+!  | restored | 4+   | 4+
            mirror   | 4+!  | another  | 4+   | none
            mirror   | none | restored | 4    | none
            forced   | none | deleted  | 4    | none
            forced   | none | another  | 4    | 4+!
            forced   | none | deleted  | 4 6  | 4+!
            forced   | 4+   | another  | 4    | none
            forced   | 4+!  | restored | 4+   | 4+
            promoted | none | another  | 4m   | none
            """)
    void aCopyRefusesLaterCertificatesOnlyWhileItsTenantHasLeftTheSource(
            String target, String own, String source, String sourceLives, String expected) throws Exception {
        Sides sides = sides(keyspace(target), keyspace(source));

        assertThat(new NameHistory(sides, rules(own), lives(sourceLives)).toRecord())
                .isEqualTo(lives(expected));
    }

    @Test
    void theMirrorOfACopyThatHasOutlivedItsOriginalHasALiveSource() throws Exception {
        KeyspaceRecord.Builder mirror = keyspace("mirror").toBuilder();
        mirror.getMirrorBuilder()
                .getSourceBuilder()
                .getLineageBuilder()
                .addOriginsBuilder()
                .setId(2)
                .setEpoch(0);
        Sides sides = sides(mirror.build(), keyspace("deleted"));

        assertThat(NameHistory.deletionOfSource(sides.target(), lives("2+!"))).isEmpty();
        assertThat(new NameHistory(sides, rules("2+!"), lives("2! 4")).toRecord())
                .isEqualTo(lives("2+! 4+!"));
        assertThat(NameHistory.deletionOfSource(sides.target(), lives("2+! 4+!")))
                .contains(lives("4+!").get(0));
    }

    @ParameterizedTest
    @ValueSource(strings = {"mirror {", "former_mirror { forced: true"})
    void aCopyFromBelowLevel7KnowsItsSourceWithoutALineage(String role) throws Exception {
        KeyspaceRecord copy = TextFormat.parse(
                "id: 1 state: OPEN " + role + " source { name: 's' id: 3 history: 4 } }", KeyspaceRecord.class);

        assertThat(new NameHistory(sides(copy, keyspace("another")), rules("none"), lives("4")).toRecord())
                .isEqualTo(lives("4+!"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            s       | root  | none | none | true  | false
            s       | root  | none | 5    | true  | false
            s       | none  | 6    | none | false | true
            s       | root  | 6+   | none | true  | false
            s       | none  | none | 1    | false | true
            s       | root  | 5    | none | true  | true
            s       | root  | 5    | none | false | false
            s       | grant | 5    | none | true  | false
            default | none  | 6    | 1    | true  | false
            default | grant | none | 1    | true  | true
            default | root  | 6    | none | true  | true
            """)
    void anEmptyKeyspaceMayHaveAnotherOwnerOnlyIfADeletionSaysSo(
            String name, String access, String own, String sourceLives, boolean replacesUsers, boolean expected)
            throws Exception {
        AccessRules.Builder rules = rules(own).toBuilder();
        rules.getDeletedKeyspacesBuilderList().forEach(life -> life.setName(name));
        if (access.equals("root")) {
            rules.addUsersBuilder().setName(name + "/root");
        } else if (access.equals("grant")) {
            rules.addRolesBuilder().setName("app").addGrantsBuilder().setKeyspace(name);
        }
        KeyspaceRecord empty = TextFormat.parse("id: 1 state: OPEN", KeyspaceRecord.class);
        Sides sides =
                new Sides(name, 2, empty, sides(empty, keyspace("another")).source());

        assertThat(new NameHistory(sides, rules.build(), lives(sourceLives)).mayHaveOtherOwner(replacesUsers))
                .isEqualTo(expected);
    }
}
