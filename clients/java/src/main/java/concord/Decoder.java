package concord;

import com.fasterxml.jackson.databind.JsonNode;

/** Makes the value of a subscription from settings. */
interface Decoder<T> {
    /** The subject names the release in a {@link RejectedException}. */
    Decoded<T> decode(JsonNode settings, String subject);

    /** The usage is null if the value does not show which keys the program reads, as for a map. */
    record Decoded<T>(T value, KeyUsage usage) { }
}
