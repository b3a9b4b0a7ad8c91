using System.Net;
using Concord.Gossip;
using Concord.Members;
using Concord.Members.Keys;
using Concord.Members.Wire;
using Concord.Registry.Model;
using Concord.Settings;

namespace Concord.Server.CommandLine;

/// <summary>The settings for gossip with other servers and agents.</summary>
internal static class GossipFlags
{
    public static IReadOnlyList<ServerFlag> All { get; } =
    [
        new(
            "gossip-listen",
            "ADDRESS:PORT",
            "The address for gossip with other servers and agents, UDP and TCP. "
                + "Default port: 7946. Without it, the server does not gossip",
            o => o.GossipListen?.ToString() ?? "",
            static (ref o, text) => EndPoint(text, ref o, static (o, v) => o with { GossipListen = v })
        ),
        new(
            "gossip-advertise",
            "ADDRESS[:PORT]",
            "The gossip address that others connect to. Default: the listen address",
            o => o.GossipAdvertise?.ToString() ?? "",
            static (ref o, text) => Reached(text, ref o)
        ),
        new(
            "gossip-join",
            "HOST:PORT,…",
            "Servers outside this cluster to gossip with; the members of the cluster find each other",
            o => string.Join(',', o.GossipJoin),
            static (ref o, text) => Seeds(text, ref o)
        ),
        new(
            "gossip-key-file",
            "FILE",
            "The keyring file that encrypts gossip ('concord keyring generate'). "
                + "It is rewritten when keys are rotated",
            o => o.GossipKeyFile,
            static (ref o, text) => FlagValue.NotEmpty(text, ref o, static (o, v) => o with { GossipKeyFile = v })
        ),
        new(
            "gossip-profile",
            "lan|fast",
            "How soon a silent host is declared dead: lan (6 to 8 s in a small group) or fast (about 3 s, "
                + "for networks without load). Use the same everywhere",
            o => o.GossipProfile == GossipProfile.Fast ? "fast" : "lan",
            static (ref o, text) => Profile(text, ref o)
        ),
        new(
            "zone",
            "ZONE",
            "The zone of this server, shown to others",
            o => o.Zone,
            static (ref o, text) => Zone(text, ref o)
        ),
    ];

    /// <summary>Checks the settings that depend on each other.</summary>
    public static IEnumerable<OptionProblem> Check(ServerOptions options)
    {
        if (options.GossipListen is null)
        {
            foreach (
                var (flag, isGiven) in new[]
                {
                    ("--gossip-advertise", options.GossipAdvertise is not null),
                    ("--gossip-join", options.GossipJoin.Count > 0),
                    ("--gossip-key-file", options.GossipKeyFile.Length > 0),
                    ("--gossip-profile", options.GossipProfile != GossipProfile.Lan),
                }
            )
            {
                if (isGiven)
                {
                    yield return new(flag, "is given, but this server does not gossip; add --gossip-listen");
                }
            }

            yield break;
        }

        if (options.GossipAdvertise is null && Addresses.From(options.GossipListen.Address, 1) is null)
        {
            yield return new(
                "--gossip-advertise",
                $"is missing: {options.GossipListen.Address} of --gossip-listen is not an address that others reach; "
                    + $"name this host's address"
            );
        }

        if (options.GossipKeyFile.Length > 0 && KeyProblem(options.GossipKeyFile) is { } problem)
        {
            yield return new("--gossip-key-file", problem);
        }
    }

    private static string? KeyProblem(string path)
    {
        try
        {
            new KeyringFile(path).Read();
            return null;
        }
        catch (KeyringException error)
        {
            return error.Message;
        }
    }

    private static string? EndPoint(
        string text,
        ref ServerOptions options,
        Func<ServerOptions, IPEndPoint, ServerOptions> set
    )
    {
        var plain = text.StartsWith("localhost", StringComparison.Ordinal)
            ? IPAddress.Loopback + text["localhost".Length..]
            : text;
        if (Addresses.Parse(plain, GossipSeed.DefaultPort) is not { } endPoint)
        {
            return $"'{text}' is not an address to listen on; "
                + $"write ADDRESS:PORT with an IP address of this machine, 0.0.0.0 or localhost";
        }

        options = set(options, endPoint);
        return null;
    }

    private static string? Reached(string text, ref ServerOptions options)
    {
        var endPoint = Addresses.Parse(text, defaultPort: 0);
        if (endPoint is null || Addresses.From(endPoint.Address, 1) is null)
        {
            return $"'{text}' is not an address of one host; "
                + $"write an IP address that others reach, with a port if it is another one";
        }

        options = options with { GossipAdvertise = endPoint };
        return null;
    }

    private static string? Seeds(string text, ref ServerOptions options)
    {
        var seeds = new List<GossipSeed>();
        foreach (var item in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (GossipSeed.Parse(item) is not { } seed)
            {
                return $"'{item}' is not a member; write HOST:PORT";
            }

            seeds.Add(seed);
        }

        options = options with { GossipJoin = seeds };
        return null;
    }

    private static string? Profile(string text, ref ServerOptions options)
    {
        if (!GossipProfiles.TryParse(text, out var profile))
        {
            return $"'{text}' is not a profile; write lan or fast";
        }

        options = options with { GossipProfile = profile };
        return null;
    }

    private static string? Zone(string text, ref ServerOptions options)
    {
        try
        {
            options = options with { Zone = RegistryNames.RequiredWord(text, "zone") };
            return null;
        }
        catch (RegistryException error)
        {
            return $"{error.Error.Message} {error.Error.Remedy}";
        }
    }
}
