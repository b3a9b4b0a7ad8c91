package concord;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Comparator;
import java.util.zip.CRC32;

/** Tells the builds of a service apart. It reads class files, because a jar may be nested in another, or unpacked. */
final class Fingerprint {
    private Fingerprint() {
    }

    /** Covers the top-level class around each of these classes or lambdas, and all classes that are nested in it. */
    static String of(Class<?> type, Class<?>... others) {
        var checksum = new CRC32();
        checksum.update(type.getName().getBytes(UTF_8));
        add(checksum, type);
        Arrays.stream(others).forEach(other -> add(checksum, other));
        return "%08x".formatted(checksum.getValue());
    }

    private static void add(CRC32 checksum, Class<?> type) {
        if (type.getClassLoader() != null) { // The JDK is no part of the build.
            checksum.update(String.valueOf(type.getPackage().getImplementationVersion()).getBytes(UTF_8));
            Arrays.stream(type.getNestMembers())
                    .sorted(Comparator.comparing(Class::getName))
                    .forEach(member -> checksum.update(classFile(member)));
        }
    }

    /** It is empty if the class has no readable file, as a generated class. */
    private static byte[] classFile(Class<?> type) {
        try (InputStream file = type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
            return file == null ? new byte[0] : file.readAllBytes();
        } catch (IOException e) {
            return new byte[0];
        }
    }
}
