package concord;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CredentialsTest {
    @ParameterizedTest
    @ValueSource(strings = {
        "genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out key",
        "ecparam -name prime256v1 -genkey -out key",
        "genrsa -traditional -out key 2048",
    })
    void clientShowsItsCertificateWithEachFormatOfKey(String generate, @TempDir Path folder) throws Exception {
        openssl(generate, folder);
        openssl("req -x509 -key key -subj /CN=test -addext subjectAltName=IP:127.0.0.1 -out crt", folder);
        String certificate = folder.resolve("crt").toString();
        var variables = Map.of(
                "CONCORD_CACERT", certificate, "CONCORD_CERT", certificate, "CONCORD_KEY", folder + "/key");
        var server = HttpsServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(Credentials.tls(variables)) {
            @Override
            public void configure(HttpsParameters parameters) {
                var ssl = getSSLContext().getDefaultSSLParameters();
                ssl.setNeedClientAuth(true);
                parameters.setSSLParameters(ssl);
            }
        });
        server.createContext("/", exchange -> ClientTest.answer(exchange, 200, ClientTest.release(1)));
        server.start();
        var builder = new ConcordClient.Builder(Map.of()).host("test").timeout(Duration.ofMinutes(1))
                .caCertificate(Path.of(certificate))
                .clientCertificate(Path.of(certificate), folder.resolve("key"));
        try (var client = builder.endpoints("127.0.0.1:" + server.getAddress().getPort()).build()) {
            assertEquals(Map.of("size", 1), client.get("a/b", Map.class));
        } finally {
            server.stop(0);
        }
    }

    @Test
    void errorsQuoteNoTokenOrPassword() {
        var builder = new ConcordClient.Builder(Map.of("CONCORD_ENDPOINTS", "http://ann:hunter@127.0.0.1"));

        assertFalse(assertThrows(IllegalArgumentException.class, builder::build).toString().contains("hunter"));
        var variables = Map.of("CONCORD_TOKEN", "hunter\n2");
        var error = assertThrows(ConcordException.class, () -> Credentials.authorization(null, variables));
        assertFalse(error.toString().contains("hunter"));
    }

    private static void openssl(String arguments, Path folder) throws Exception {
        var command = new ProcessBuilder(("openssl " + arguments).split(" ")).directory(folder.toFile());
        assertEquals(0, command.start().waitFor());
    }
}
