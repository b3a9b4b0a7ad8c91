using Concord.Admission;
using Concord.Configuration.Model;
using Concord.Settings;

namespace Concord.Server.CommandLine;

/// <summary>
/// Combines the settings. The order of priority is: flag, environment variable, configuration file, default. All errors
/// are reported together.
/// </summary>
internal static class ServerOptionsReader
{
    /// <param name="flags">The values from the command line, by the name of the flag without dashes.</param>
    /// <param name="environment">Returns an environment variable, or null if it is not set.</param>
    /// <returns>The options. Use them only if there are no problems.</returns>
    public static (ServerOptions Options, IReadOnlyList<OptionProblem> Problems) Read(
        IReadOnlyDictionary<string, string> flags,
        Func<string, string?> environment
    )
    {
        var problems = new List<OptionProblem>();
        var path = flags.GetValueOrDefault(ServerFlags.ConfigFile)
            ?? Set(environment("CONCORD_CONFIG_FILE"))
            ?? environment("ETCD_CONFIG_FILE");
        var file = string.IsNullOrEmpty(path) ? new Dictionary<string, string>() : ConfigFile.Read(path, problems);

        var options = new ServerOptions { Secrets = SecretsFlags.FromVariables(environment) };
        var given = new HashSet<string>(StringComparer.Ordinal);
        foreach (var flag in ServerFlags.All)
        {
            var (text, where) =
                flags.TryGetValue(flag.Name, out var value) ? (value, flag.Option)
                : environment(flag.EnvironmentVariable) is { Length: > 0 } variable
                    ? (variable, flag.EnvironmentVariable)
                : environment(flag.EtcdVariable) is { Length: > 0 } etcd ? (etcd, flag.EtcdVariable)
                : file.TryGetValue(flag.Name, out value) ? (value, $"{path}: {flag.Name}")
                : flag.SharedVariable is { } name && environment(name) is { Length: > 0 } shared ? (shared, name)
                : (null, "");
            if (text is null)
            {
                continue;
            }

            if (where == $"{path}: {flag.Name}")
            {
                var folder = Path.GetDirectoryName(Path.GetFullPath(path!))!;
                if (RelativePaths.FindLeftBehind(flag, text, folder, Environment.CurrentDirectory) is { } moved)
                {
                    problems.Add(new(where, moved));
                }

                text = RelativePaths.Resolve(flag, text, folder);
            }

            given.Add(flag.Name);
            if (flag.Set(ref options, text) is { } problem)
            {
                problems.Add(new(where, problem));
            }
        }

        if (problems.Count == 0)
        {
            options = Complete(options, given);
            problems.AddRange(Check(options));
            problems.AddRange(BackupFlags.Check(options, environment));
        }

        return (options, problems);
    }

    /// <summary>
    /// Variables that look like settings of this server but are unknown, each with the name that was probably meant.
    /// </summary>
    /// <param name="variables">The names of all environment variables.</param>
    public static IEnumerable<string> Misspelt(IEnumerable<string> variables)
    {
        // These belong to clients, tools and agents on the same machine, or Kubernetes sets them for a service with the
        // name "concord".
        string[] others =
        [
            "ENDPOINTS",
            "USER",
            "PASSWORD",
            "CACERT",
            "CERT",
            "KEY",
            "INSECURE_SKIP_TLS_VERIFY",
            "CONFIG_DISABLED",
            "CONFIG_FILE",
        ];
        var known = ServerFlags
            .All.Where(static flag => !flag.IsHidden)
            .Select(static flag => flag.EnvironmentVariable)
            .Append(SecretsOptions.KeyVariable)
            .ToList();
        foreach (
            var variable in variables
                .Where(static one => one.StartsWith(ServerFlag.VariablePrefix, StringComparison.OrdinalIgnoreCase))
                .Order(StringComparer.Ordinal)
        )
        {
            var rest = variable[ServerFlag.VariablePrefix.Length..];
            if (
                !known.Contains(variable)
                && !others.Contains(rest)
                && !rest.StartsWith("SERVICE_", StringComparison.Ordinal)
                && !rest.StartsWith("PORT", StringComparison.Ordinal)
                && NearestName.Of(variable, known) is { } meant
            )
            {
                yield return $"{variable} is not known; did you mean {meant}?";
            }
        }
    }

    private static string? Set(string? text) => string.IsNullOrEmpty(text) ? null : text;

    /// <summary>Sets the defaults that depend on other settings.</summary>
    private static ServerOptions Complete(ServerOptions options, HashSet<string> given)
    {
        if (options.InitialCluster.Count == 0)
        {
            options = options with { InitialCluster = [new(options.Name, options.InitialAdvertisePeerUrls)] };
        }
        else if (
            !given.Contains("initial-advertise-peer-urls")
            && options.InitialCluster.FirstOrDefault(m => m.Name == options.Name) is { } self
        )
        {
            options = options with { InitialAdvertisePeerUrls = self.PeerUrls };
        }

        if (
            options.InitialCluster.Count > 1
            || options.InitialClusterState == "existing"
            || given.Contains("listen-peer-urls")
            || options.Engine is not null
        )
        {
            options = options with { HasPeerPort = true };
        }

        if (given.Contains("auto-compaction-retention"))
        {
            // A flag of etcd has the same meaning as in etcd: 0 keeps everything.
            options = options with { HistoryRetention = AutoCompaction.KeepAll };
        }

        if (options.QuotaBackendBytes == 0 || !given.Contains("quota-backend-bytes"))
        {
            options = options with { QuotaBackendBytes = ResourceLimits.QuotaBytes(ProcessLimits.MemoryBytes) };
        }

        if (options.Load.Length > 0)
        {
            // The files must not replace stored settings, and the container image always names a data directory.
            options = options with
            {
                DataDir = "",
                ListenClientUrls = given.Contains("listen-client-urls")
                    ? options.ListenClientUrls
                    : [new("http://127.0.0.1:0")],
            };
        }

        return options.DataDir.Length == 0 && !options.Dev
            ? options with
            {
                DataDir = $"{options.Name}.concord",
            }
            : options;
    }

    /// <summary>Checks the settings that depend on each other.</summary>
    private static IEnumerable<OptionProblem> Check(ServerOptions options)
    {
        if (options.ElectionTimeout < 5 * options.HeartbeatInterval)
        {
            yield return new(
                "--election-timeout",
                $"is {FlagValue.Show(options.ElectionTimeout)} ms, "
                    + $"less than five times --heartbeat-interval ({FlagValue.Show(options.HeartbeatInterval)} ms); "
                    + $"a few late heartbeats would start elections; "
                    + $"set it to {FlagValue.Show(10 * options.HeartbeatInterval)} or more"
            );
        }

        if (options.Load.Length > 0 && (!options.Dev || options.HasPeerPort || options.BootstrapsAutomatically))
        {
            yield return new("--load", "is for a single server with --dev; fill a cluster with 'concord apply'");
        }

        if (options.ForceNewCluster && options.Engine is not null)
        {
            yield return new(
                "--force-new-cluster",
                "makes this server continue with its own data, and not with that of --engine; "
                    + "leave --engine out, and move the cluster to a store afterwards (concord engine move)"
            );
        }

        if (options.RequireProtection && (options.AllowsAnonymous || options.AllowsAnonymousPeers))
        {
            yield return new(
                "--require-protection",
                $"contradicts --allow-anonymous{(options.AllowsAnonymous ? "" : "-peers")}; leave one out"
            );
        }

        foreach (
            var problem in MembersCheck
                .Check(options)
                .Concat(TlsCheck.Check(options))
                .Concat(GossipFlags.Check(options))
                .Concat(OidcFlags.Check(options))
                .Concat(SecretsFlags.Check(options))
        )
        {
            yield return problem;
        }

        if (AutoCompaction.Parse(options.AutoCompactionMode, options.AutoCompactionRetention, out _) is { } retention)
        {
            yield return new("--auto-compaction-retention", retention);
        }

        if (AutoCompaction.Parse(AutoCompaction.Periodic, options.HistoryRetention, out _) is { } history)
        {
            yield return new("--history-retention", history);
        }

        if (File.Exists(options.DataDir))
        {
            yield return new("--data-dir", $"'{options.DataDir}' is a file; name a directory");
        }
    }
}
