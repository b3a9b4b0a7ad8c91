using Concord.Connectors;
using Concord.Settings;

namespace Concord.Server.CommandLine;

/// <summary>Which other stores the server connects to, and with which certificates.</summary>
internal static class StoreFlags
{
    public static ServerFlag EngineTls { get; } =
        new(
            "engine-tls",
            "[HOST=]DIR,…",
            "A directory with the certificate authority of the engine (ca.crt), "
                + "a client certificate for it (tls.crt, tls.key), or both",
            o => o.EngineTls,
            static (ref o, text) =>
            {
                o = o with { EngineTls = text };
                return new StoreTls("--engine-tls", text).FindProblem();
            }
        );

    public static IReadOnlyList<ServerFlag> Mirrors { get; } =
    [
        new(
            "mirror-targets",
            "HOST,…",
            "Hosts of the stores to which mirrors may write; also *.DOMAIN, or a network such as 10.0.0.0/24. "
                + "Default: all; none if access control is off and other hosts can reach the server",
            o => string.Join(',', o.MirrorTargets),
            Targets
        ),
        new(
            "mirror-tls",
            "[HOST=]DIR,…",
            "Like --engine-tls, for mirrors. With HOST= or HOST:PORT=, a directory is only for that store",
            o => o.MirrorTls,
            static (ref o, text) =>
            {
                o = o with { MirrorTls = text };
                return new StoreTls("--mirror-tls", text).FindProblem();
            }
        ),
    ];

    private static string? Targets(ref ServerOptions options, string text)
    {
        var targets = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        options = options with { MirrorTargets = targets };
        return Array.Find(targets, static one => !HostPattern.IsValid(one)) is { } wrong
            ? $"'{wrong}' is not a host; write names or addresses without a port, *.DOMAIN, or 10.0.0.0/24"
            : null;
    }
}
