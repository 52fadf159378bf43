package io.ringkv.testing.distribution;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Prerequisites;
import io.ringkv.common.SourceTree;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** Renders the chart. {@link ImageIT} installs and runs it. */
final class HelmChartIT {
    private static final String TEMPLATE = "template ringkv conf/helm/ringkv ";
    private static final Pattern OBJECT = Pattern.compile("(?m)^kind: (.*)\n(?:.*\n)*?  name: \"?([^\"\n]*)");
    private static final String HEADER = """
            # Three nodes that form a cluster by themselves. See docs/operate/kubernetes.md#without-helm.
            # Generated from the chart in conf/helm, with plain-values.yaml.
            """;

    @Test
    void thePlainManifestIsCurrent() throws Exception {
        Path manifest = SourceTree.path("conf/kubernetes/ringkv.yaml");
        // Versions of Helm differ in their empty lines.
        String rendered = HEADER
                + helm(0, TEMPLATE + "--no-hooks -f conf/helm/plain-values.yaml")
                        .replaceAll("(?m)^(# Source: .*)?\n", "");
        if (Boolean.getBoolean("ringkv.regenerate")) {
            Files.writeString(manifest, rendered);
        }

        assertThat(Files.readString(manifest))
                .as("%s; regenerate it with -Dringkv.regenerate=true", manifest)
                .isEqualTo(rendered);
    }

    @Test
    void theChartPassesTheLinter() throws Exception {
        assertThat(helm(0, "lint --strict conf/helm/ringkv")).contains("0 chart(s) failed");
    }

    /** A release replaces that version with its own. */
    @Test
    void theChartHasTheVersionOfTheBuild() throws Exception {
        String version = Files.readString(SourceTree.path("pom.xml")).split("</?version>", 3)[1];

        assertThat(Files.readAllLines(SourceTree.path("conf/helm/ringkv/Chart.yaml")))
                .contains("version: " + version, "appVersion: " + version);
    }

    @Test
    void theCommandLineAcceptsTheArgumentsOfARestore() throws Exception {
        String rendered = helm(0, TEMPLATE + "--set tls.generate=false,backup.enabled=false,restore.directory=archive");

        assertThat(KubernetesManifestTest.containers(rendered))
                .map(CommandLine::getCommandName)
                .containsExactly("updater", "node", "bootstrap", "check");
    }

    @Test
    void theCommandLineAcceptsTheArgumentsOfTheBackup() throws Exception {
        assertThat(KubernetesManifestTest.containers(helm(0, TEMPLATE + "--set tls.generate=false")))
                .map(CommandLine::getCommandName)
                .containsExactlyInAnyOrder("updater", "node", "follow", "check");
    }

    /** Argo CD runs the hook post-install only when the pods are ready, and every render is an installation. */
    @Test
    void eachStepOfARestoreRendersOfflineAndNeedsNoHook() throws Exception {
        String restore = TEMPLATE + "--no-hooks --set restore.directory=archive,";

        assertThat(helm(0, restore + "backup.enabled=false")).contains("--restore=/backup/archive", "--shards=3");
        assertThat(helm(0, restore + "backup.directory=archive-2"))
                .contains("/backup/archive-2")
                .doesNotContain("--restore");
    }

    @Test
    void theSameValuesRenderTheSameObjectsWithAFixedNumberOfShards() throws Exception {
        assertThat(helm(0, TEMPLATE.strip())).contains("--initial-shards=3").isEqualTo(helm(0, TEMPLATE.strip()));
    }

    @ParameterizedTest
    @CsvSource({
        "shop, ringkv.enabled=true, shop-ringkv",
        "prod, ringkv.enabled=true, prod",
        "shop-ringkv, ringkv.enabled=true, shop-ringkv-ringkv",
        "shop, ringkv.fullnameOverride=store, store"
    })
    void asADependencyItSharesNoNameWithItsParent(String release, String value, String name, @TempDir Path directory)
            throws Exception {
        Path parent = directory.resolve("shop");
        helm(0, "create " + parent);
        helm(0, "package conf/helm/ringkv --destination " + parent.resolve("charts"));
        Files.writeString(
                parent.resolve("Chart.yaml"),
                "dependencies: [{name: ringkv, version: '>0.0.0-0', condition: ringkv.enabled}]\n",
                StandardOpenOption.APPEND);

        String rendered = helm(0, "template " + release + " " + parent + " --set " + value);

        assertThat(OBJECT.matcher(rendered).results().map(object -> object.group(1) + "/" + object.group(2)))
                .contains("StatefulSet/" + name)
                .doesNotHaveDuplicates();
    }

    @Test
    void theCommandLineAcceptsTheArgumentsOfTheHooks() throws Exception {
        assertThat(KubernetesManifestTest.containers(helm(0, TEMPLATE + "--set decommission={ringkv-3}")))
                .map(CommandLine::getCommandName)
                .containsExactlyInAnyOrder("updater", "node", "follow", "check", "issue", "drain", "remove");
    }

    @Test
    void onlyTheNodesGetTheKeyOfTheCaAndTheyRequireUsersFromTheStart() throws Exception {
        assertThat(objects("--set decommission={ringkv-3}", "secretName: ringkv-ca"))
                .singleElement()
                .asString()
                .contains("kind: StatefulSet", "--key=/etc/ringkv/ca/tls.key", "--auth-mode=required")
                .contains("--auth-first-admins=ringkv-admin,ringkv-backup", "--auth-first-users=ringkv-prometheus");
    }

    @Test
    void allClientsOfRingKvSignInWithAGivenKey() throws Exception {
        String values = "--set tls.keySecret=ours,decommission={ringkv-3}";

        assertThat(objects(values, "secretName"))
                .hasSize(4)
                .allSatisfy(pod -> assertThat(pod)
                        .containsOnlyOnce("secretName")
                        .contains("secretName: \"ours\"", "RINGKV_DEFAULT_KEY")
                        .doesNotContain("RINGKV_TLS"));
        assertThat(objects(values, "ringkv-issuer")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {tls: {enabled: false}, auth: {enabled: false}, settings: {tls.mode: off}}   | --tls-mode=off
            {tls: {enabled: false}, auth: {enabled: false}, settings: {tls.mode: "off"}} | --tls-mode=off
            {auth: {enabled: false}, settings: {auth.mode: optional}}                    | --auth-mode=optional
            {auth: {enabled: false}, settings: {tls.mode: allow}}                        | --tls-mode=allow
            """)
    void aWrittenSettingLeavesTheClusterOpen(String values, String flag, @TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("values.yaml"), values);

        assertThat(helm(0, TEMPLATE + "-f " + file)).contains(flag).doesNotContain("--auth-mode=required");
    }

    @Test
    void anOpenClusterNeedsADecisionAndGetsBothWays() throws Exception {
        assertThat(helm(1, TEMPLATE + "--set auth.enabled=false,tls.enabled=false"))
                .contains("settings.tls\\.mode=off", "tls.enabled=true");
        assertThat(helm(1, TEMPLATE + "--set auth.enabled=false"))
                .contains("settings.auth\\.mode=optional", "auth.enabled=true");
    }

    @ParameterizedTest
    @CsvSource({"auth\\.mode=optional", "tls\\.mode=allow", "tls\\.mode=prefer"})
    void noSettingLeavesTheClusterOpenDespiteAuthEnabled(String setting) throws Exception {
        assertThat(helm(1, TEMPLATE + "--set settings." + setting)).contains("would leave the cluster open");
    }

    @Test
    void settingsAddToTheHostsAndAdminsOfTheChart() throws Exception {
        assertThat(helm(
                        0,
                        TEMPLATE + "--set settings.tls\\.hosts=lb.example.com,settings.auth\\.first-admins=ann,"
                                + "tls.days=9000"))
                .contains(".svc.cluster.local,lb.example.com", "-backup,ann", "--tls-lifetime=3650d");
    }

    /** Argo CD and Flux prune what is no longer rendered, and replace by force what they apply. */
    @Test
    void noControllerDeletesTheVolumeOfTheBackup() throws Exception {
        for (String values :
                List.of("replicas=3", "backup.enabled=false", "restore.directory=archive,backup.enabled=false")) {
            assertThat(objects("--set " + values, "\nkind: PersistentVolumeClaim"))
                    .singleElement()
                    .asString()
                    .contains(
                            "helm.sh/resource-policy: keep",
                            "argocd.argoproj.io/hook: Skip",
                            "argocd.argoproj.io/sync-options: Prune=false,Delete=false",
                            "kustomize.toolkit.fluxcd.io/prune: disabled");
        }
    }

    @Test
    void aRestoreNeedsAnAbsoluteTime() throws Exception {
        assertThat(helm(1, TEMPLATE + "--set restore.directory=a,backup.enabled=false,restore.options={--at=10mago}"))
                .contains("needs an absolute time");
    }

    @Test
    void neitherFluxNorTheCheckCreatesAClaimThatNoPodUses() throws Exception {
        String objects = helm(0, TEMPLATE + "--set backup.enabled=false");

        assertThat(objects).contains("kustomize.toolkit.fluxcd.io/ssa: Ignore").doesNotContain("--claim");
    }

    /** Helm takes a StatefulSet with OnDelete as ready at once, and waits only for a deployment that has changed. */
    @ParameterizedTest
    @CsvSource({"replicas=5, true", "image=other, true", "podLabels.a=b, true", "backup.keep=1d, false"})
    void theUpdaterRestartsWhenTheNodesChange(String value, boolean restarts) throws Exception {
        String same = "-s templates/updater.yaml --set updater.image=fixed";

        assertThat(objects(same + "," + value, "--rollout=").equals(objects(same, "--rollout=")))
                .isEqualTo(!restarts);
    }

    @Test
    void everyPodTakesTheUsualValues() throws Exception {
        String values = "podLabels.team=a,podAnnotations.note=b,tolerations[0].key=c,priorityClassName=d,"
                + "serviceAccountName=e,podSecurityContext.runAsUser=1000680000,"
                + "containerSecurityContext.runAsGroup=77,extraEnv[0].name=F,resources.limits.cpu=7,"
                + "toolResources.limits.cpu=7,updaterResources.limits.cpu=7";

        assertThat(objects("--set " + values + ",decommission={ringkv-3}", "containers:"))
                .hasSize(7)
                .allSatisfy(pod -> assertThat(pod.replaceAll("[\" ]", ""))
                        .contains("team:a", "note:b", "key:c", "priorityClassName:d", "serviceAccountName:e")
                        .contains("runAsUser:1000680000", "runAsGroup:77", "name:F", "cpu:7")
                        .contains("runAsNonRoot:true", "allowPrivilegeEscalation:false"));
        assertThat(objects("--set " + values, "\nkind: ServiceAccount")).isEmpty();
    }

    @Test
    void oneKindOfPodCanHaveOtherValues() throws Exception {
        String values = "--set podLabels.team=a,pods.nodes.podLabels.tier=b,pods.nodes.priorityClassName=c";

        assertThat(objects(values, "priorityClassName"))
                .singleElement()
                .asString()
                .contains("kind: StatefulSet", "\"team\":\"a\"", "\"tier\":\"b\"");
        assertThat(objects(values, "tier")).hasSize(1);
    }

    @Test
    void aPodWithAnAddedCapabilityDropsAllOthers() throws Exception {
        assertThat(objects("--set containerSecurityContext.capabilities.add={NET_BIND_SERVICE}", "containers:"))
                .isNotEmpty()
                .allSatisfy(pod -> assertThat(pod).contains("- NET_BIND_SERVICE", "- ALL"));
    }

    @Test
    void theVariablesOfTheUserCanReferToTheNamespace() throws Exception {
        assertThat(objects("--set extraEnv[0].name=LATER", "containers:"))
                .isNotEmpty()
                .allSatisfy(pod -> assertThat(pod).containsSubsequence("name: NAMESPACE", "LATER"));
    }

    @Test
    void leavesTheGroupToAPlatformThatAssignsOne() throws Exception {
        assertThat(objects("--set replicas=3", "fsGroup: 10001")).isNotEmpty();
        assertThat(objects("--api-versions security.openshift.io/v1", "fsGroup:"))
                .isEmpty();
        assertThat(objects("-a security.openshift.io/v1 --set containerSecurityContext.runAsUser=7", "fsGroup:"))
                .isNotEmpty();
        assertThat(objects("--set podSecurityContext.fsGroup=null", "fsGroup:")).isEmpty();
    }

    @Test
    void withoutTheUpdaterNoRoleHasRightsOverPods() throws Exception {
        assertThat(objects("--set updater.enabled=false", "\"pods")).isEmpty();
        assertThat(objects("--set updater.enabled=false", "- --observe")).hasSize(1);
        assertThat(objects("--set updater.enabled=false,updater.observe=false", "--rollout="))
                .isEmpty();
        assertThat(objects("--set rbac.create=false", "kind: Role")).isEmpty();
    }

    /** The rendered objects that contain a text. */
    private static List<String> objects(String arguments, String text) throws Exception {
        return Stream.of(helm(0, TEMPLATE + arguments).split("\n---", -1))
                .filter(object -> object.contains(text))
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "podLabels.app=other, cannot set the label app",
        "replicas=2, replicas",
        "decommission={ringkv-1}, must name the nodes from ringkv-3 upwards",
        "tls.enable=false, enable",
        "'tls.enabled=false,settings.tls\\.mode=off', auth.enabled needs tls.enabled",
        "settings.tls\\.mode=off, but tls.enabled is true",
        "restore.directory=archive, needs backup.enabled=false"
    })
    void refusesValuesThatCannotWork(String value, String message) throws Exception {
        assertThat(helm(1, TEMPLATE + "--set " + value)).contains(message);
    }

    private static String helm(int exitCode, String arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(arguments.split(" ", -1)));
        command.add(0, Prerequisites.program("helm").toAbsolutePath().toString());
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(SourceTree.ROOT.toFile()).redirectErrorStream(true);
        builder.environment().put("KUBECONFIG", "/nonexistent");
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
        return output;
    }
}
