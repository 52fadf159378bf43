package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Scan;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiCompatibilityChangeType;
import japicmp.model.JApiMethod;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import javassist.bytecode.ClassFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Programs written for the latest release still compile and link against this build, according to japicmp. */
final class PublicApiTest {
    @ParameterizedTest
    @EnumSource
    void isBinaryAndSourceCompatibleWithTheLatestRelease(ApiJar api, @TempDir Path directory) throws IOException {
        Path current = ApiJar.write(api.classes(), directory.resolve("current.jar"));

        Removals.assertIntended(
                api.fileName(), incompatibilities(Release.latest().directory().resolve(api.fileName()), current));
    }

    @Test
    void noticesARemovedMethodAndARemovedClass(@TempDir Path directory) throws IOException {
        List<ClassFile> classes = ApiJar.CLIENT.classes();
        Path before = ApiJar.write(classes, directory.resolve("before.jar"));
        // Scan stays on the class path, as if it had moved to another artifact.
        classes.removeIf(file -> file.getName().equals(Scan.class.getName()));
        classes.stream()
                .filter(file -> file.getName().equals(BlockingRingKvClient.class.getName()))
                .forEach(file -> file.getMethods().remove(file.getMethod("locate")));

        assertThat(incompatibilities(before, ApiJar.write(classes, directory.resolve("after.jar"))))
                .contains(
                        "io.ringkv.client.BlockingRingKvClient.locate: METHOD_REMOVED",
                        "io.ringkv.client.Scan: CLASS_REMOVED");
    }

    private static List<String> incompatibilities(Path before, Path after) throws IOException {
        JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
        options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
        options.setOldClassPath(classPath(before));
        options.setNewClassPath(classPath(after));
        Path scratch = Files.createTempDirectory(after.getParent(), "changed");
        List<String> found = new ArrayList<>();
        for (JApiClass type : new JarArchiveComparator(options)
                .compare(
                        changedClasses(before, after, scratch.resolve("before.jar")),
                        changedClasses(after, before, scratch.resolve("after.jar")))) {
            String name = type.getFullyQualifiedName();
            add(name, type, found);
            add(name + " superclass", type.getSuperclass(), found);
            type.getInterfaces()
                    .forEach(each -> add(name + " implements " + each.getFullyQualifiedName(), each, found));
            type.getConstructors()
                    .forEach(each ->
                            add(name + " constructor of " + each.getParameters().size(), each, found));
            type.getMethods().stream()
                    .filter(each -> !isNewElementWithDefault(each))
                    .forEach(each -> add(name + "." + each.getName(), each, found));
            type.getFields().forEach(each -> add(name + "." + each.getName(), each, found));
        }
        return found;
    }

    /**
     * japicmp takes such an element of an annotation for an abstract method, but no use of the annotation has to
     * change.
     */
    private static boolean isNewElementWithDefault(JApiMethod method) {
        return method.getOldMethod().isEmpty()
                && method.getNewMethod().orElseThrow().getMethodInfo2().getAttribute("AnnotationDefault") != null;
    }

    private static void add(String name, JApiCompatibility element, List<String> found) {
        element.getCompatibilityChanges().stream()
                .filter(change -> !change.isBinaryCompatible() || !change.isSourceCompatible())
                // A new protobuf field adds getters to an interface that only generated code implements.
                .filter(change -> change.getType() != JApiCompatibilityChangeType.METHOD_ADDED_TO_INTERFACE
                        || !name.matches("io\\.ringkv\\.rpc\\..*OrBuilder\\..*"))
                // The message itself is final and implements them, for a repeated string with a bridge method, which
                // the jar lacks.
                .filter(change ->
                        change.getType() != JApiCompatibilityChangeType.METHOD_ABSTRACT_ADDED_IN_IMPLEMENTED_INTERFACE
                                || !name.startsWith("io.ringkv.rpc."))
                .forEach(change -> found.add(name + ": " + change.getType()));
    }

    /**
     * Leaves out the classes that are the same in the other jar, since japicmp needs minutes for all. They stay on its
     * class path.
     */
    private static JApiCmpArchive changedClasses(Path jar, Path other, Path result) throws IOException {
        List<ClassFile> changed = new ArrayList<>();
        try (ZipFile own = new ZipFile(jar.toFile());
                ZipFile others = new ZipFile(other.toFile())) {
            for (ZipEntry entry : own.stream().toList()) {
                byte[] bytes = own.getInputStream(entry).readAllBytes();
                ZipEntry twin = others.getEntry(entry.getName());
                if (twin == null
                        || !Arrays.equals(bytes, others.getInputStream(twin).readAllBytes())) {
                    changed.add(new ClassFile(new DataInputStream(new ByteArrayInputStream(bytes))));
                }
            }
        }
        return new JApiCmpArchive(ApiJar.write(changed, result).toFile(), "");
    }

    private static List<String> classPath(Path jar) {
        return Stream.concat(
                        Stream.of(jar.toString()),
                        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator)))
                .toList();
    }
}
