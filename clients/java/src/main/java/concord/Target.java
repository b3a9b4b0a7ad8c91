package concord;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.util.Arrays;
import java.util.stream.Collectors;

/** The path and the query of a request, both encoded. */
record Target(String path, String query) {
    static Target of(String... parts) {
        return new Target(Arrays.stream(parts).map(Target::encode).collect(Collectors.joining("/", "/v1/", "")), "");
    }

    Target child(String part) {
        return new Target(path + "/" + encode(part), query);
    }

    /** Leaves out a value that is null. */
    Target with(String name, Object value) {
        if (value == null) {
            return this;
        }
        return new Target(path, query + (query.isEmpty() ? "?" : "&") + name + "=" + encode(value.toString()));
    }

    Target withEach(String name, Iterable<String> values) {
        Target target = this;
        for (String value : values) {
            target = target.with(name, value);
        }
        return target;
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, UTF_8).replace("+", "%20");
    }
}
