import concord.Flags;
import concord.TestFlags;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Prints the processor time of one evaluation of a flag. Run it with {@code clients/java/build bench}. */
public final class FlagsBenchmark {
    private static final int CALLS = 500_000;
    private static final int ROUNDS = 7;
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
    private static final List<String> USERS = IntStream.range(0, 1000).mapToObj(i -> "user-" + i).toList();

    private FlagsBenchmark() {
    }

    public static void main(String[] args) {
        var audience = Map.of(
                "Users", List.of("ann"),
                "Groups", List.of(Map.of("Name", "beta", "RolloutPercentage", 50)),
                "DefaultRolloutPercentage", 25);
        var conditions = Map.of("client_filters",
                List.of(Map.of("name", "Microsoft.Targeting", "parameters", Map.of("Audience", audience))));
        Flags flags = TestFlags.of(Map.of(
                "switch", true,
                "rollout", Map.of("enabled", true, "conditions", conditions),
                "experiment", Map.of(
                        "enabled", true,
                        "variants", List.of(Map.of("name", "a"), Map.of("name", "b")),
                        "allocation", Map.of("percentile", List.of(
                                Map.of("variant", "a", "from", 0, "to", 50),
                                Map.of("variant", "b", "from", 50, "to", 100)))))).flags();
        List<String> groups = List.of("beta");

        measure("on or off", user -> flags.isEnabled("switch", user));
        measure("a percentage of users", user -> flags.isEnabled("rollout", user));
        measure("a group and a percentage", user -> flags.isEnabled("rollout", user, groups));
        measure("one of two variants", user -> "a".equals(flags.variant("experiment", user).orElseThrow().name()));
    }

    /** The median leaves out the first rounds, in which the code is compiled. */
    private static void measure(String name, Predicate<String> evaluation) {
        var nanos = new long[ROUNDS];
        long hits = 0;
        for (int round = 0; round < ROUNDS; round++) {
            long start = THREADS.getCurrentThreadCpuTime();
            for (int i = 0; i < CALLS; i++) {
                hits += evaluation.test(USERS.get(i % USERS.size())) ? 1 : 0;
            }
            nanos[round] = (THREADS.getCurrentThreadCpuTime() - start) / CALLS;
        }
        Arrays.sort(nanos);
        System.out.printf("%-26s %5d ns  (%d %% of users)%n", name, nanos[ROUNDS / 2], 100 * hits / CALLS / ROUNDS);
    }
}
