package concord;

import java.util.Set;

/**
 * How a process reads its settings, for {@code concord config usage}. Keys have Concord's spelling, such as
 * {@code db:hosts:0}. All other keys count as unused.
 *
 * @param live the keys whose changes it follows
 * @param atStart the keys that it has read only at its start, so that a change needs a restart
 * @param missing the keys that it has asked for, but that are not set
 */
public record KeyUsage(Set<String> live, Set<String> atStart, Set<String> missing) {
    /**
     * Copies the sets.
     *
     * @param live the keys whose changes it follows
     * @param atStart the keys that it has read only at its start
     * @param missing the keys that are not set
     */
    public KeyUsage {
        live = Set.copyOf(live);
        atStart = Set.copyOf(atStart);
        missing = Set.copyOf(missing);
    }
}
