package io.ringkv.notices;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;

/**
 * Writes the third-party notices for a CycloneDX bill of materials, and fails if a library declares no licence.
 *
 * <p>Arguments: the bill as XML, the local Maven repository, the file to write, and the group ids to include, with
 * commas, or "all".
 */
public final class Notices {
    private static final String LEGAL_FILE = "(?i)(?!.*\\.class$).*(licen[cs]e|notice)[^/]*";
    private static final Pattern COMMENT = Pattern.compile("(?ms)^/\\*.*?\\*/|(?:^//[^\n]*+\n)++");
    private static final Pattern CLASSIFIER = Pattern.compile("classifier=([^&]+)");

    private final StringBuilder out = new StringBuilder("""
            Third-party notices

            RingKV includes the libraries below. Their sources are in Maven Central, under the same coordinates.
            A number in brackets refers to a text at the end of this file.
            """);
    /** Many libraries share a text, which is printed once. */
    private final Map<String, Integer> numbers = new LinkedHashMap<>();

    public static void main(String[] arguments) throws Exception {
        correctJline(Path.of(arguments[0]));
        correctJline(Path.of(arguments[0]).resolveSibling("bom.json"));
        Element bill = DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(Path.of(arguments[0]).toFile())
                .getDocumentElement();
        List<String> groups = List.of(arguments[3].split(","));
        List<Element> libraries = new ArrayList<>(children(bill, "components", "component"));
        libraries.sort(Comparator.comparing(library -> text(library, "purl")));
        Notices notices = new Notices();
        for (Element library : libraries) {
            String group = text(library, "group");
            if (!group.equals("io.ringkv") && (groups.contains("all") || groups.contains(group))) {
                notices.add(library, Path.of(arguments[1]));
            }
        }
        notices.write(Path.of(arguments[2]).toAbsolutePath());
    }

    /** JLine's POM says "The BSD License" and links to BSD-3-Clause, but CycloneDX takes that name for BSD-4-Clause. */
    private static void correctJline(Path bill) throws IOException {
        String content = Files.readString(bill);
        String base64 = ".*?[A-Za-z0-9+/=]{500,}";
        Matcher right = Pattern.compile("(?s)(?<=[>\"])BSD-3-Clause" + base64).matcher(content);
        if (right.find()) {
            String wrong = "(?s)(pkg:maven/org.jline/(?>.*?licenses).{0,100}?)BSD-4-Clause" + base64;
            Files.writeString(bill, content.replaceFirst(wrong, "$1" + Matcher.quoteReplacement(right.group())));
        }
    }

    private void add(Element library, Path repository) throws IOException {
        String group = text(library, "group");
        String name = text(library, "name");
        String version = text(library, "version");
        Matcher classifier = CLASSIFIER.matcher(text(library, "purl"));
        String jar = name + "-" + version + (classifier.find() ? "-" + classifier.group(1) : "") + ".jar";
        out.append("\n%s:%s:%s (%s)\n".formatted(group, name, version, jar));
        addLicences(library);
        Path directory = repository.resolve(Path.of(group.replace('.', '/'), name, version));
        Path sources = directory.resolve(name + "-" + version + "-sources.jar");
        if (!addLegalFiles(directory.resolve(jar), group + ":" + name)) {
            addHeader(sources);
        }
    }

    private void addLicences(Element library) {
        List<Element> licences = children(library, "licenses", "license");
        String expression = text(library, "licenses", "expression");
        if (!expression.isEmpty()) {
            line("Licence: " + expression, "");
        } else if (licences.isEmpty()) {
            throw new IllegalArgumentException(text(library, "purl") + " declares no licence");
        }
        for (Element licence : licences) {
            String title = text(licence, "id") + text(licence, "name") + " " + text(licence, "url");
            byte[] content = Base64.getMimeDecoder().decode(text(licence, "text"));
            line("Licence: " + title.strip(), new String(content, UTF_8));
        }
    }

    /** Also names the libraries that the jar has copies of. Returns whether it has a licence or notice file. */
    private boolean addLegalFiles(Path jar, String coordinates) throws IOException {
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            Set<String> copies = new TreeSet<>();
            for (String file : names(zip, "META-INF/maven/.+/.+/pom\\.xml")) {
                String[] path = file.split("/", -1);
                copies.add(path[2] + ":" + path[3]);
            }
            copies.remove(coordinates);
            copies.forEach(copy -> line("Contains " + copy, ""));
            List<String> files = names(zip, LEGAL_FILE);
            for (String file : files) {
                line(file, read(zip, file));
            }
            return !files.isEmpty();
        }
    }

    /** The BSD and MIT licences require the copyright notice, which many libraries have only in their sources. */
    private void addHeader(Path sources) throws IOException {
        if (!Files.exists(sources)) {
            line("Not available: the copyright header in " + sources.getFileName(), "");
            return;
        }
        try (ZipFile zip = new ZipFile(sources.toFile())) {
            for (String file : names(zip, ".*\\.(java|kt)")) {
                Matcher comment = COMMENT.matcher(read(zip, file));
                while (comment.find()) {
                    if (comment.group().contains("Copyright")) {
                        line("Header of " + file, comment.group());
                        return;
                    }
                }
            }
        }
    }

    private void line(String title, String text) {
        out.append("  " + title);
        if (!text.isBlank()) {
            String normalized = text.replace("\r", "").strip();
            numbers.putIfAbsent(normalized, numbers.size() + 1);
            out.append(" [" + numbers.get(normalized) + "]");
        }
        out.append('\n');
    }

    private void write(Path file) throws IOException {
        numbers.forEach((text, number) -> out.append("\n[%s] %s\n\n%s\n".formatted(number, "=".repeat(72), text)));
        Files.createDirectories(file.getParent());
        Files.writeString(file, out);
    }

    private static List<String> names(ZipFile zip, String pattern) {
        return zip.stream()
                .map(ZipEntry::getName)
                .filter(Pattern.compile(pattern).asMatchPredicate())
                .sorted()
                .toList();
    }

    private static String read(ZipFile zip, String name) throws IOException {
        return new String(zip.getInputStream(zip.getEntry(name)).readAllBytes(), UTF_8);
    }

    private static String text(Element parent, String... path) {
        List<Element> found = children(parent, path);
        return found.isEmpty() ? "" : found.get(0).getTextContent();
    }

    private static List<Element> children(Element parent, String... path) {
        List<Element> found = List.of(parent);
        for (String tag : path) {
            List<NodeList> lists = found.stream().map(Element::getChildNodes).toList();
            found = lists.stream()
                    .flatMap(nodes -> IntStream.range(0, nodes.getLength()).mapToObj(nodes::item))
                    .filter(node -> node.getNodeName().equals(tag))
                    .map(Element.class::cast)
                    .toList();
        }
        return found;
    }
}
