package io.ringkv.rpc.tls;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The content of a PEM file. Text around the blocks, and blocks of other types, are ignored, so one file may hold both
 * a key and certificates. All methods throw {@code TLS_FILE_INVALID}, whose message never contains a part of the file.
 */
public final class PemFile {
    /** Several times the size of an operating system's CA bundle. */
    private static final int BYTES_MAX = 1 << 20;

    private static final Pattern BEGIN = Pattern.compile("-----BEGIN ([A-Z0-9 ]{1,40})-----");

    /** Besides white space: the escaped line ends of a value that was copied from JSON. */
    private static final Pattern FILLER = Pattern.compile("[\\s\\u00a0\\u00c2]|\\\\[nr]");

    private static final int DER_SEQUENCE = 0x30;
    private static final int DER_OCTET_STRING = 0x04;

    private final Path path;
    private final String text;

    private record Block(String type, String body) {}

    private PemFile(Path path, String text) {
        this.path = path;
        this.text = text;
    }

    /** Reads a file without parsing it. */
    public static PemFile read(Path path) {
        try (InputStream in = Files.newInputStream(path)) {
            byte[] bytes = in.readNBytes(BYTES_MAX + 1);
            if (bytes.length > BYTES_MAX) {
                throw invalid(path, "is larger than " + BYTES_MAX + " bytes", "Name a PEM file");
            }
            // Without its zero bytes, UTF-16 is ASCII as well.
            return new PemFile(path, new String(bytes, StandardCharsets.ISO_8859_1).replace("\0", ""));
        } catch (NoSuchFileException e) {
            throw invalid(path, "does not exist", "Check the path");
        } catch (AccessDeniedException e) {
            throw invalid(path, "may not be read by this user", "Check its owner and permissions");
        } catch (IOException e) {
            throw invalid(path, "cannot be read: " + e.getMessage(), "Check the path");
        }
    }

    /** The content of a file that the caller has got elsewhere; the path only names it in messages. */
    public static PemFile of(Path name, String text) {
        return new PemFile(name, text);
    }

    /** The error for a file; {@code problem} continues the sentence "The file F". */
    public static RingKvException invalid(Path path, String problem, String advice) {
        return RingKvException.builder(ErrorCode.TLS_FILE_INVALID)
                .sentence("The file " + path + " " + problem)
                .advice(advice)
                .build();
    }

    /** The certificates in the order of the file; at least one. */
    public List<X509Certificate> certificates() {
        List<X509Certificate> found = new ArrayList<>();
        for (Block block : blocks()) {
            if (block.type.endsWith("CERTIFICATE")) {
                try {
                    found.add((X509Certificate) CertificateFactory.getInstance("X.509")
                            .generateCertificate(new ByteArrayInputStream(decode(block))));
                } catch (CertificateException e) {
                    throw damaged(block);
                }
            }
        }
        if (found.isEmpty()) {
            throw invalid(
                    path,
                    "contains no certificate in PEM format (-----BEGIN CERTIFICATE-----)",
                    "Check the path; convert DER with openssl x509 -inform der, and PKCS#12 with openssl pkcs12");
        }
        return List.copyOf(found);
    }

    /**
     * The private key that belongs to this public key, as PKCS#8, PKCS#1 or SEC1; empty if the file has only others.
     */
    public Optional<PrivateKey> privateKeyOf(PublicKey owner) {
        List<Block> keys = blocks().stream()
                .filter(each -> each.type.endsWith("PRIVATE KEY"))
                .toList();
        if (keys.isEmpty()) {
            throw invalid(
                    path,
                    "contains no private key in PEM format (-----BEGIN PRIVATE KEY-----)",
                    "Check the path; convert DER with openssl pkey -inform der, and PKCS#12 with openssl pkcs12");
        }
        return keys.stream()
                .map(block -> privateKeyOf(owner, block))
                .flatMap(Optional::stream)
                .findFirst();
    }

    public Path path() {
        return path;
    }

    private Optional<PrivateKey> privateKeyOf(PublicKey owner, Block block) {
        if (block.type.startsWith("ENCRYPTED") || block.body.contains("Proc-Type:")) {
            throw invalid(
                    path,
                    "contains a private key that is encrypted with a passphrase",
                    "Decrypt it with openssl pkey -in FILE -out NEW_FILE, and restrict who may read the new file");
        }
        byte[] pkcs8 = switch (block.type) {
            case "PRIVATE KEY" -> decode(block);
            case "RSA PRIVATE KEY", "EC PRIVATE KEY" -> wrap(decode(block), owner);
            default -> throw invalid(path, "contains a key of the type " + block.type, "Use an RSA or EC key in PEM");
        };
        try {
            PrivateKey key =
                    KeyFactory.getInstance(owner.getAlgorithm()).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
            return isPair(key, owner) ? Optional.of(key) : Optional.empty();
        } catch (GeneralSecurityException ofAnotherKind) {
            return Optional.empty();
        }
    }

    /** The name of a signature algorithm for an RSA, EC or Ed25519 key. */
    public static String signatureAlgorithm(PrivateKey key) {
        return switch (key.getAlgorithm()) {
            case "EC" -> "SHA256withECDSA";
            case "EdDSA", "Ed25519" -> "Ed25519";
            default -> "SHA256withRSA";
        };
    }

    private static boolean isPair(PrivateKey key, PublicKey owner) throws GeneralSecurityException {
        Signature signature = Signature.getInstance(signatureAlgorithm(key));
        signature.initSign(key);
        signature.update(owner.getEncoded());
        byte[] signed = signature.sign();
        signature.initVerify(owner);
        signature.update(owner.getEncoded());
        return signature.verify(signed);
    }

    /** The JDK reads only PKCS#8, which is a version, the algorithm as in the public key, and the older form. */
    private static byte[] wrap(byte[] key, PublicKey owner) {
        byte[] publicInfo = owner.getEncoded();
        int algorithmStart = publicInfo[1] >= 0 ? 2 : 2 + (publicInfo[1] & 0x7f);
        ByteArrayOutputStream fields = new ByteArrayOutputStream();
        fields.writeBytes(new byte[] {2, 1, 0});
        fields.write(publicInfo, algorithmStart, 2 + (publicInfo[algorithmStart + 1] & 0x7f));
        fields.writeBytes(der(DER_OCTET_STRING, key));
        return der(DER_SEQUENCE, fields.toByteArray());
    }

    private static byte[] der(int tag, byte[] content) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        if (content.length > 0xff) {
            out.write(0x82);
            out.write(content.length >> 8);
        } else if (content.length > 0x7f) {
            out.write(0x81);
        }
        out.write(content.length);
        out.writeBytes(content);
        return out.toByteArray();
    }

    private List<Block> blocks() {
        List<Block> blocks = new ArrayList<>();
        Matcher begin = BEGIN.matcher(text);
        int position = 0;
        while (begin.find(position)) {
            String type = begin.group(1);
            position = text.indexOf("-----END " + type + "-----", begin.end());
            if (position < 0) {
                throw invalid(path, "ends in the middle of a block of the type " + type, "Copy the whole file again");
            }
            blocks.add(new Block(type, text.substring(begin.end(), position)));
        }
        return blocks;
    }

    private byte[] decode(Block block) {
        try {
            return Base64.getDecoder().decode(FILLER.matcher(block.body).replaceAll(""));
        } catch (IllegalArgumentException e) {
            throw damaged(block);
        }
    }

    private RingKvException damaged(Block block) {
        return invalid(path, "has a damaged block of the type " + block.type, "Copy the file again");
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof PemFile file && path.equals(file.path) && text.equals(file.text);
    }

    @Override
    public int hashCode() {
        return path.hashCode();
    }

    @Override
    public String toString() {
        return path.toString();
    }
}
