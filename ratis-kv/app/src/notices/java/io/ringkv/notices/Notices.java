package io.ringkv.notices;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;

/**
 * Writes the third-party notices for a CycloneDX bill of materials, and fails if a library has no licence or no
 * copyright holder.
 *
 * <p>Arguments: the bill as XML, the local Maven repository, the file to write, the group ids to include, with commas,
 * or "all", and the file of supplements.
 */
public final class Notices {
    private static final String LEGAL_FILE = "(?i)(?!.*\\.class$).*(licen[cs]e|notice)[^/]*";
    private static final Pattern COMMENT = Pattern.compile("(?ms)^/\\*.*?\\*/|(?:^//[^\n]*+\n)++");
    /** A line that names a holder, unlike the sentences and placeholders of licence texts. */
    private static final Pattern COPYRIGHT =
            Pattern.compile("(?m)^[\\h*/#~]*(Copyright\\b(?!.*Free Software Foundation)"
                    + "(?:\\h|:|\\([cC]\\)|\\u00a9)+(?:\\d{4}|The\\h)[^\\r\\n]*\\p{L}{2}[^\\r\\n]*?)[\\h*/]*$");

    private static final Pattern SUPPLEMENT = Pattern.compile("(?ms)^== (\\S+) ([^\n]+)\n(.*?)(?=^== |\\z)");
    private static final Pattern CLASSIFIER = Pattern.compile("classifier=([^&]+)");

    private final StringBuilder out = new StringBuilder("""
            Third-party notices

            RingKV includes the libraries below. Their sources are in Maven Central, under the same coordinates.
            A number in brackets refers to a text at the end of this file.
            """);
    /** Many libraries share a text, which is printed once. */
    private final Map<String, Integer> numbers = new LinkedHashMap<>();

    private final List<MatchResult> supplements;
    private final List<String> withoutHolder = new ArrayList<>();

    private Notices(Path supplements) throws IOException {
        this.supplements =
                SUPPLEMENT.matcher(Files.readString(supplements)).results().toList();
    }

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
        Notices notices = new Notices(Path.of(arguments[4]));
        for (Element library : libraries) {
            String group = text(library, "group");
            if (group.equals("io.ringkv")) {
                notices.addOwn(group + ":" + text(library, "name"));
            } else if (groups.contains("all") || groups.contains(group)) {
                notices.add(library, Path.of(arguments[1]));
            }
        }
        if (!notices.withoutHolder.isEmpty()) {
            throw new IllegalArgumentException("No copyright holder in the jar, the sources or the POM of "
                    + String.join(", ", notices.withoutHolder)
                    + "; look it up, add it to ratis-kv/app/src/notices/supplements.txt in your checkout, and commit");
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
        Set<String> holders = addLegalFiles(directory.resolve(jar), group + ":" + name);
        if (holders.isEmpty()) {
            holders.addAll(addHeader(sources));
        }
        Path pom = directory.resolve(name + "-" + version + ".pom");
        if (holders.isEmpty() && Files.exists(pom)) {
            holders.addAll(holders(new String(Files.readAllBytes(pom), UTF_8)));
        }
        holders.forEach(holder -> line(holder, ""));
        if (!addSupplements(group + ":" + name) && holders.isEmpty()) {
            withoutHolder.add(group + ":" + name + (Files.exists(sources) ? "" : " (Maven has no sources)"));
        }
    }

    /** A module of RingKV is listed if it contains the work of others. */
    private void addOwn(String coordinates) {
        if (supplements.stream().anyMatch(supplement -> supplement.group(1).equals(coordinates))) {
            out.append("\n" + coordinates + "\n");
            addSupplements(coordinates);
        }
    }

    /** Returns whether a supplement names a holder. */
    private boolean addSupplements(String coordinates) {
        boolean hasHolder = false;
        for (MatchResult supplement : supplements) {
            if (List.of(supplement.group(1).split(",")).contains(coordinates)) {
                line(supplement.group(2), supplement.group(3));
                for (String holder : holders(supplement.group(3))) {
                    line(holder, "");
                    hasHolder = true;
                }
            }
        }
        return hasHolder;
    }

    private static List<String> holders(String text) {
        return COPYRIGHT.matcher(text).results().map(found -> found.group(1)).toList();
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

    /**
     * Also names the libraries that the jar has copies of. Returns the copyright lines of its licence and notice files.
     */
    private Set<String> addLegalFiles(Path jar, String coordinates) throws IOException {
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            Set<String> copies = new TreeSet<>();
            for (String file : names(zip, "META-INF/maven/.+/.+/pom\\.xml")) {
                String[] path = file.split("/", -1);
                copies.add(path[2] + ":" + path[3]);
            }
            copies.remove(coordinates);
            copies.forEach(copy -> line("Contains " + copy, ""));
            Set<String> holders = new LinkedHashSet<>();
            for (String file : names(zip, LEGAL_FILE)) {
                String content = read(zip, file);
                line(file, content);
                holders.addAll(holders(content));
            }
            return holders;
        }
    }

    /**
     * Many libraries have their copyright notice only in their sources. Returns the copyright lines of the first such
     * header.
     */
    private List<String> addHeader(Path sources) throws IOException {
        if (!Files.exists(sources)) {
            return List.of();
        }
        try (ZipFile zip = new ZipFile(sources.toFile())) {
            for (String file : names(zip, ".*\\.(java|kt)")) {
                Matcher comment = COMMENT.matcher(read(zip, file));
                while (comment.find()) {
                    List<String> holders = holders(comment.group());
                    if (!holders.isEmpty()) {
                        line("Header of " + file, comment.group());
                        return holders;
                    }
                }
            }
        }
        return List.of();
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
