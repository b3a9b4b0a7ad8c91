package concord;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/** Tokens, passwords and certificates from the {@code CONCORD_} variables. */
final class Credentials {
    private Credentials() {
    }

    /** Returns the header, or null. It runs for each request, because tokens are rotated. */
    static String authorization(Supplier<String> tokens, Map<String, String> variables) {
        String token = tokens == null ? variables.get("CONCORD_TOKEN") : tokens.get();
        if (token == null && variables.containsKey("CONCORD_TOKEN_FILE")) {
            try {
                token = Files.readString(Path.of(variables.get("CONCORD_TOKEN_FILE"))).replace("\uFEFF", "");
            } catch (IOException e) {
                throw new ConcordException("no_token", "Cannot read the token file (CONCORD_TOKEN_FILE): " + e, e);
            }
        }
        if (token != null && !token.isBlank()) {
            if (!token.strip().chars().allMatch(c -> c >= ' ' && c <= '~')) { // HttpRequest's error would quote it.
                throw new ConcordException("no_token", "The token has a line break or a non-ASCII character.", null);
            }
            return "Bearer " + token.strip();
        }
        String user = variables.get("CONCORD_USER");
        if (user == null) {
            return null;
        }
        String pair = variables.containsKey("CONCORD_PASSWORD") ? user + ":" + variables.get("CONCORD_PASSWORD") : user;
        return "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(UTF_8));
    }

    /** Returns null if no variable asks for TLS. */
    static SSLContext tls(Map<String, String> variables) {
        String authority = variables.get("CONCORD_CACERT");
        String certificate = variables.get("CONCORD_CERT");
        if (authority == null && certificate == null) {
            return null;
        }
        try {
            var context = SSLContext.getInstance("TLS");
            context.init(
                    certificate == null ? null : keys(certificate, variables.getOrDefault("CONCORD_KEY", certificate)),
                    authority == null ? null : trust(authority),
                    null);
            return context;
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalArgumentException(
                    "Check the PEM files (CONCORD_CACERT, CONCORD_CERT and CONCORD_KEY): " + e, e);
        }
    }

    private static TrustManager[] trust(String file) throws IOException, GeneralSecurityException {
        KeyStore store = emptyStore();
        for (Certificate certificate : certificates(file)) {
            store.setCertificateEntry("authority" + store.size(), certificate);
        }
        var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return factory.getTrustManagers();
    }

    private static KeyManager[] keys(String chainFile, String keyFile) throws IOException, GeneralSecurityException {
        Certificate[] chain = certificates(chainFile);
        KeyStore store = emptyStore();
        store.setKeyEntry("client", privateKey(keyFile, chain[0].getPublicKey()), new char[0], chain);
        var factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(store, new char[0]);
        return factory.getKeyManagers();
    }

    private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
        var store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        return store;
    }

    private static Certificate[] certificates(String file) throws IOException, GeneralSecurityException {
        List<byte[]> blocks = pem(file, "CERTIFICATE");
        var certificates = new Certificate[blocks.size()];
        var factory = CertificateFactory.getInstance("X.509");
        for (int i = 0; i < certificates.length; i++) {
            certificates[i] = factory.generateCertificate(new ByteArrayInputStream(blocks.get(i)));
        }
        return certificates;
    }

    /** Java reads only PKCS #8. An "RSA" or "EC" key lacks just its envelope, which names the algorithm. */
    private static PrivateKey privateKey(String file, PublicKey publicKey)
            throws IOException, GeneralSecurityException {
        byte[] key = pem(file, "(?:RSA |EC )?PRIVATE KEY").get(0);
        if (!Files.readString(Path.of(file), ISO_8859_1).contains("BEGIN PRIVATE KEY")) {
            byte[] info = publicKey.getEncoded();
            int start = 2 + (info[1] < 0 ? info[1] & 0x7f : 0);
            byte[] algorithm = Arrays.copyOfRange(info, start, start + 2 + info[start + 1]);
            key = der(0x30, der(2, new byte[1]), algorithm, der(4, key)); // SEQUENCE of version 0, algorithm and key
        }
        return KeyFactory.getInstance(publicKey.getAlgorithm()).generatePrivate(new PKCS8EncodedKeySpec(key));
    }

    private static byte[] der(int tag, byte[]... parts) {
        int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        var out = new ByteArrayOutputStream();
        out.write(tag);
        if (length > 255) {
            out.write(0x82);
            out.write(length >> 8);
        } else if (length > 127) {
            out.write(0x81);
        }
        out.write(length);
        Arrays.stream(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }

    private static List<byte[]> pem(String file, String label) throws IOException {
        List<byte[]> blocks = Pattern.compile("-----BEGIN " + label + "-----([A-Za-z0-9+/=\\s]+)-----END")
                .matcher(Files.readString(Path.of(file), ISO_8859_1))
                .results()
                .map(block -> Base64.getMimeDecoder().decode(block.group(1)))
                .toList();
        if (blocks.isEmpty()) {
            throw new IOException(file + " lacks the certificate or unencrypted key in PEM format");
        }
        return blocks;
    }
}
