using Concord.Settings;

namespace Concord.Server.CommandLine;

/// <summary>Checks that the settings for the members and their addresses fit together.</summary>
internal static class MembersCheck
{
    public static IEnumerable<OptionProblem> Check(ServerOptions options)
    {
        var self = options.InitialCluster.FirstOrDefault(member => member.Name == options.Name);
        if (self is null)
        {
            yield return new(
                "--initial-cluster",
                $"lists {string.Join(", ", options.InitialCluster.Select(member => $"'{member.Name}'"))} "
                    + $"but --name is '{options.Name}'; "
                    + "every member is in the list, with its own --name"
            );
        }
        else if (!Sorted(self.PeerUrls).SequenceEqual(Sorted(options.InitialAdvertisePeerUrls)))
        {
            yield return new(
                "--initial-cluster",
                $"gives '{options.Name}' the addresses {FlagValue.Show(self.PeerUrls)} "
                    + $"but --initial-advertise-peer-urls says "
                    + $"{FlagValue.Show(options.InitialAdvertisePeerUrls)}; make them the same"
            );
        }

        var shared = options
            .InitialCluster.SelectMany(member =>
                member.PeerUrls.Distinct().Select(url => (member.Name, Url: FlagValue.Show(url)))
            )
            .GroupBy(one => one.Url)
            .FirstOrDefault(group => group.Count() > 1);
        if (shared is not null)
        {
            yield return new(
                "--initial-cluster",
                $"gives the address {shared.Key} to {string.Join(" and ", shared.Select(one => $"'{one.Name}'"))}; "
                    + $"each member has its own"
            );
        }

        if (options.InitialClusterState == "existing" && options.InitialCluster.Count == 1)
        {
            yield return new(
                "--initial-cluster",
                "lists this member only, but --initial-cluster-state is 'existing'; "
                    + "list the members of the cluster to join too"
            );
        }

        if (options is { BootstrapsAutomatically: false, InitialCanaryPolicy.Length: > 0 })
        {
            yield return new(
                "--initial-canary-policy",
                "would have no effect; add --initial-cluster-state auto, or use 'concord policy set'"
            );
        }

        if (options is { BootstrapsAutomatically: true, Engine: not null })
        {
            yield return new("--initial-cluster-state", "is 'auto', but servers join through --engine; leave it out");
        }
        else if (options is { BootstrapsAutomatically: true, HasPeerPort: true, PeerTls.DemandsCertificate: false })
        {
            yield return new(
                "--initial-cluster-state",
                "is 'auto', so anybody who reaches the peer port could join; "
                    + "set --peer-cert-file, --peer-key-file and --peer-trusted-ca-file"
            );
        }

        if (options is { Dev: true, InitialRootPasswordFile.Length: > 0 })
        {
            yield return new("--initial-root-password-file", "does not fit --dev, which has no users; leave one out");
        }
    }

    private static IEnumerable<string> Sorted(IEnumerable<Uri> urls) =>
        urls.Select(FlagValue.Show).Order(StringComparer.Ordinal);
}
