package concord;

/**
 * The variant of a flag that a user gets.
 *
 * @param name its name
 * @param value a String, a Number, a Boolean, an unmodifiable List or Map of these, or null
 */
public record Variant(String name, Object value) { }
