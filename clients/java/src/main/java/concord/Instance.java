package concord;

import java.net.URI;
import java.util.List;
import java.util.Map;

/**
 * A healthy instance of a service.
 *
 * @param id unique within the service
 * @param endpoints its addresses, at least one
 * @param zone its zone, or null
 * @param version its version, or null
 * @param weight its share of the calls
 * @param tags its tags
 * @param metadata its metadata
 */
public record Instance(
        String id,
        List<URI> endpoints,
        String zone,
        String version,
        int weight,
        List<String> tags,
        Map<String, String> metadata) {
    /** {@return the first endpoint} */
    public URI uri() {
        return endpoints.get(0);
    }
}
