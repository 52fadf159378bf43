package io.ringkv.process.tls;

import io.netty.util.AsciiString;
import io.netty.util.NetUtil;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import org.jspecify.annotations.Nullable;

/** Reads the names in a certificate, and decides by them who is a member. It does not verify the certificate. */
final class CertificateNames {
    /** Begins the alternative name that binds a client's certificate to the id of a keyspace. */
    static final String KEYSPACE_URN = "urn:ringkv:keyspace:";

    private static final String SERVER_AUTHENTICATION = "1.3.6.1.5.5.7.3.1";
    private static final int EMAIL_ADDRESS = 1;
    private static final int DNS_NAME = 2;
    private static final int URI = 6;
    private static final int IP_ADDRESS = 7;

    private CertificateNames() {}

    /** Null unless the subject has exactly one common name: a CA may have checked only one of several. */
    static @Nullable String commonName(X509Certificate certificate) {
        List<Object> names = commonNames(certificate);
        return names.size() == 1 && names.get(0) instanceof String name ? name : null;
    }

    private static List<Object> commonNames(X509Certificate certificate) {
        List<Object> names = new ArrayList<>();
        try {
            for (Rdn part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
                Attribute values = part.toAttributes().get("CN");
                for (int i = 0; values != null && i < values.size(); i++) {
                    names.add(values.get(i));
                }
            }
        } catch (NamingException e) {
            throw new IllegalStateException("The JDK cannot parse a name that it has formatted", e);
        }
        return names;
    }

    /** The common name or, only if the subject has none, the alternative names of these types. */
    @SuppressWarnings("MixedMutabilityReturnType")
    private static List<String> names(X509Certificate certificate, int... types) throws CertificateParsingException {
        if (!commonNames(certificate).isEmpty()) {
            return Stream.ofNullable(commonName(certificate)).toList();
        }
        List<String> names = new ArrayList<>();
        for (int type : types) {
            names.addAll(alternatives(certificate, type));
        }
        return names;
    }

    /** The user that a client's certificate names; null unless it names exactly one. */
    static @Nullable String userName(X509Certificate certificate) {
        try {
            List<String> names = names(certificate, DNS_NAME, EMAIL_ADDRESS);
            return names.size() == 1 ? names.get(0) : null;
        } catch (CertificateParsingException e) {
            return null;
        }
    }

    /**
     * The ids of the keyspaces to which a certificate is bound, in lower case. If its names cannot be read, it has one
     * that is no id.
     */
    static List<String> keyspaceIds(X509Certificate certificate) {
        try {
            return alternatives(certificate, URI).stream()
                    .map(name -> name.toLowerCase(Locale.ROOT))
                    .filter(name -> name.startsWith(KEYSPACE_URN))
                    .map(name -> name.substring(KEYSPACE_URN.length()))
                    .toList();
        } catch (CertificateParsingException e) {
            return List.of("");
        }
    }

    /** Whether it has a member's name and may be used by a server. */
    static boolean isMember(X509Certificate certificate, List<String> memberNames) {
        try {
            return allowsServer(certificate)
                    && names(certificate, DNS_NAME, IP_ADDRESS).stream()
                            .anyMatch(name -> memberNames.stream().anyMatch(pattern -> matches(pattern, name)));
        } catch (CertificateParsingException e) {
            return false;
        }
    }

    static boolean allowsServer(X509Certificate certificate) throws CertificateParsingException {
        List<String> usages = certificate.getExtendedKeyUsage();
        boolean[] keyUsage = certificate.getKeyUsage();
        boolean maySign = keyUsage == null || keyUsage[0];
        return maySign && (usages == null || usages.contains(SERVER_AUTHENTICATION));
    }

    /** Whether a client that connects to this host accepts the certificate's names. */
    static boolean covers(X509Certificate certificate, String host) throws CertificateParsingException {
        byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
        if (address != null) {
            return alternatives(certificate, IP_ADDRESS).stream()
                    .anyMatch(each -> Arrays.equals(address, NetUtil.createByteArrayFromIpAddressString(each)));
        }
        List<String> names = alternatives(certificate, DNS_NAME);
        String commonName = commonName(certificate);
        return names.isEmpty()
                ? commonName != null && matches(commonName, host)
                : names.stream().anyMatch(pattern -> matches(pattern, host));
    }

    private static List<String> alternatives(X509Certificate certificate, int type) throws CertificateParsingException {
        Collection<List<?>> all = certificate.getSubjectAlternativeNames();
        return all == null
                ? List.of()
                : all.stream()
                        .filter(name -> name.get(0).equals(type))
                        .map(name -> String.valueOf(name.get(1)))
                        .toList();
    }

    /** A leading {@code *.} stands for one label. Only ASCII letters match in either case. */
    private static boolean matches(String pattern, String name) {
        int dot = name.indexOf('.');
        return pattern.startsWith("*.")
                ? dot > 0 && isSame(pattern.substring(1), name.substring(dot))
                : isSame(pattern, name);
    }

    private static boolean isSame(String one, String other) {
        return AsciiString.contentEqualsIgnoreCase(one, other);
    }
}
