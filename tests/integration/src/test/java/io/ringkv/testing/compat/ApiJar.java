package io.ringkv.testing.compat;

import com.google.common.reflect.ClassPath;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import javassist.bytecode.AccessFlag;
import javassist.bytecode.AttributeInfo;
import javassist.bytecode.ClassFile;
import javassist.bytecode.SignatureAttribute;

/** Extracts the public API of an artifact on the class path: its API classes without code and non-public members. */
enum ApiJar {
    CLIENT(
            List.of(RingKvClient.class, ShardMap.class),
            "io\\.ringkv\\.((client|common\\.(error|id|ring|shardmap)|rpc)\\.\\w+|rpc\\.support\\.(HostPort|EventLoops))"),
    TESTING(
            List.of(EmbeddedCluster.class),
            "io\\.ringkv\\.testing\\.(cluster|junit|record|lab\\.(history|check|file))\\.\\w+");

    /** Classes of other artifacts in the signatures of {@code EmbeddedCluster}. Only some of their members are API. */
    private static final Set<String> PROCESS_CLASSES = Set.of(
            "io.ringkv.server.main.ServerProcess",
            "io.ringkv.server.main.ServerConfig",
            "io.ringkv.manager.main.ManagerProcess");

    private static final Pattern INTERNAL_PROTO =
            Pattern.compile(".*/(managerlog|peer|shardlog|snapshot_upload)\\.proto");
    private static final Pattern TYPE_IN_SIGNATURE = Pattern.compile("L([\\w/]+)[$;<]");
    private static final Set<String> ATTRIBUTES = Set.of(
            "AnnotationDefault",
            "ConstantValue",
            "Exceptions",
            "InnerClasses",
            "RuntimeVisibleAnnotations",
            "Signature");

    /** The jars that a dependency on the artifact brings, and that hold API classes. */
    @SuppressWarnings("ImmutableEnumChecker") // unmodifiable
    private final List<String> locations;

    private final String topLevelClasses;

    ApiJar(List<Class<?>> oneClassPerJar, String topLevelClasses) {
        this.locations = oneClassPerJar.stream().map(ApiJar::location).toList();
        this.topLevelClasses = topLevelClasses;
    }

    String fileName() {
        return "ringkv-" + name().toLowerCase(Locale.ROOT) + "-api.jar";
    }

    /** The API classes of this artifact. A class that has moved to another artifact is not among them. */
    List<ClassFile> classes() throws IOException {
        List<ClassFile> classes = new ArrayList<>();
        for (ClassPath.ClassInfo info :
                ClassPath.from(ApiJar.class.getClassLoader()).getAllClasses()) {
            String topLevel = info.getName().replaceFirst("\\$.*", "");
            boolean isProcess = this == TESTING && PROCESS_CLASSES.contains(topLevel);
            if ((isProcess || (topLevel.matches(topLevelClasses) && isInArtifact(info.load()))) && isApi(info.load())) {
                try (DataInputStream in =
                        new DataInputStream(info.asByteSource().openBufferedStream())) {
                    classes.add(strip(new ClassFile(in), isProcess));
                }
            }
        }
        classes.sort(Comparator.comparing(ClassFile::getName));
        return classes;
    }

    private boolean isInArtifact(Class<?> type) {
        return locations.contains(location(type));
    }

    private static String location(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation().toString();
    }

    private static boolean isApi(Class<?> type) {
        if ((type.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) == 0) {
            return false;
        }
        if (type.getEnclosingClass() != null) {
            return isApi(type.getEnclosingClass());
        }
        return !type.getPackageName().equals("io.ringkv.rpc") || isPublicMessage(type);
    }

    private static boolean isPublicMessage(Class<?> type) {
        try {
            GenericDescriptor descriptor =
                    Interfaces.descriptor(Class.forName(type.getName().replaceFirst("OrBuilder$", "")));
            return descriptor != null
                    && !(descriptor instanceof FileDescriptor)
                    && !INTERNAL_PROTO.matcher(descriptor.getFile().getName()).matches();
        } catch (ClassNotFoundException e) {
            throw new LinkageError(type.getName(), e);
        }
    }

    private static ClassFile strip(ClassFile file, boolean isProcess) {
        file.getFields()
                .removeIf(field -> isHidden(field.getAccessFlags())
                        || (isProcess && usesInternalType(field.getDescriptor(), field.getAttributes())));
        file.getMethods()
                .removeIf(method -> isHidden(method.getAccessFlags())
                        || (isProcess && usesInternalType(method.getDescriptor(), method.getAttributes())));
        file.getFields().forEach(field -> strip(field.getAttributes()));
        file.getMethods().forEach(method -> strip(method.getAttributes()));
        strip(file.getAttributes());
        file.compact();
        return file;
    }

    private static void strip(List<AttributeInfo> attributes) {
        attributes.removeIf(attribute -> !ATTRIBUTES.contains(attribute.getName()));
    }

    private static boolean isHidden(int flags) {
        return (flags & (AccessFlag.PUBLIC | AccessFlag.PROTECTED)) == 0 || (flags & AccessFlag.SYNTHETIC) != 0;
    }

    private static boolean usesInternalType(String descriptor, List<AttributeInfo> attributes) {
        String signature = attributes.stream()
                .filter(SignatureAttribute.class::isInstance)
                .map(attribute -> ((SignatureAttribute) attribute).getSignature())
                .findAny()
                .orElse(descriptor);
        return TYPE_IN_SIGNATURE
                .matcher(signature)
                .results()
                .map(type -> type.group(1).replace('/', '.'))
                .anyMatch(type -> !type.startsWith("java.")
                        && !PROCESS_CLASSES.contains(type)
                        && !type.matches(CLIENT.topLevelClasses)
                        && !type.matches(TESTING.topLevelClasses));
    }

    /** Writes a jar whose bytes depend only on the classes. */
    static Path write(List<ClassFile> classes, Path jar) throws IOException {
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(jar))) {
            for (ClassFile file : classes) {
                ZipEntry entry = new ZipEntry(file.getName().replace('.', '/') + ".class");
                entry.setTimeLocal(LocalDateTime.of(2026, 1, 1, 0, 0));
                zip.putNextEntry(entry);
                file.write(new DataOutputStream(zip));
            }
        }
        return jar;
    }
}
