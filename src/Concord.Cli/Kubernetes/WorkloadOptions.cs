using System.Globalization;
using System.Text.Json.Nodes;
using Concord.Cli.Sidecar;
using Concord.Client.Configs;

namespace Concord.Cli.Kubernetes;

/// <summary>What the annotations of a workload ask for.</summary>
/// <param name="Deadline">How long it may take until one more pod is ready.</param>
/// <param name="Secret">The name of the fixed Secret, which holds the stable settings.</param>
internal sealed record WorkloadOptions(
    ConfigurationView View,
    string? File,
    bool IsUpper,
    string Prefix,
    string[] Allowed,
    string[] Containers,
    TimeSpan Deadline,
    string? Secret = null
)
{
    public const string Domain = "concord/";
    public const string Config = Domain + "config";

    /// <summary>Kubernetes' default for a Deployment. A StatefulSet has none.</summary>
    private const int DeadlineSeconds = 600;

    private static readonly string[] Names =
    [
        "config",
        "secret",
        "file",
        "upper",
        "prefix",
        "allow",
        "containers",
        "deadline-seconds",
    ];

    /// <summary>All that shapes the content of a Secret, besides the settings.</summary>
    public string Form => $"{File}\n{IsUpper}\n{Prefix}\n{string.Join(',', Allowed)}";

    /// <summary>The key of the file in the fixed Secret.</summary>
    public string? FileName => Path.GetFileName(File);

    public string? Format =>
        Path.GetExtension(File)?.TrimStart('.') switch
        {
            "yml" => "yaml",
            var other => other,
        };

    /// <param name="pod">The spec of the pod template. Null if the sync cannot change it.</param>
    /// <exception cref="FormatException">An annotation is wrong.</exception>
    public static WorkloadOptions Of(JsonObject annotations, JsonNode? spec, JsonNode? pod)
    {
        foreach (var (key, _) in annotations)
        {
            if (
                key.StartsWith(Domain, StringComparison.Ordinal)
                && key != SyncState.Annotation
                && !Names.Contains(key[Domain.Length..])
            )
            {
                throw new FormatException($"The annotation {key} is unknown. Use one of {string.Join(", ", Names)}.");
            }
        }

        Require(
            ConfigurationPath.TryParse(Get("config") ?? "", out var path, out _),
            "config",
            "APP/ENV[/NAME][@LABEL=VALUE,…]"
        );
        Require(Get("upper") is null or "true" or "false", "upper", "true or false");
        var seconds = (int?)spec?["progressDeadlineSeconds"] ?? DeadlineSeconds;
        Require(
            Get("deadline-seconds") is not { } text
                || (int.TryParse(text, CultureInfo.InvariantCulture, out seconds) && seconds > 0),
            "deadline-seconds",
            "a positive number"
        );
        var options = new WorkloadOptions(
            new(path!.Application, path.Environment) { Names = [path.Name], Labels = path.Labels },
            Get("file"),
            Get("upper") == "true",
            Get("prefix") ?? "",
            List("allow"),
            List("containers"),
            TimeSpan.FromSeconds(seconds),
            Get("secret")
        );
        Require(
            options.Secret is { } secret
                ? secret.Length <= 253 && secret.Split('.').All(NamespaceGrant.IsName) && !SettingsSecret.IsName(secret)
                : pod is not null,
            "secret",
            "the name of a Secret that the sync makes for the pods, such as shop-settings"
        );
        Require(
            options.File is null || (options.File.StartsWith('/') && FileRenderer.Formats.Contains(options.Format)),
            "file",
            $"an absolute path with one of the extensions {string.Join(", ", FileRenderer.Formats)}"
        );
        if (pod is null)
        {
            return options;
        }

        var containers = PodTemplate.ContainersOf(pod).ToList();
        var known = containers.ConvertAll(static one => one.Text("name"));
        Require(options.Containers.All(known.Contains), "containers", $"some of {string.Join(", ", known)}");
        if (options.File is not { } file)
        {
            return options;
        }

        var chosen = containers.FindAll(one =>
            options.Containers.Length == 0 || options.Containers.Contains(one.Text("name"))
        );
        var users = options.Secret is null ? [] : PodTemplate.UsersOf(pod, options.Secret);
        if (chosen.Select(static one => one.Text("name")).FirstOrDefault(users.Contains) is { } user)
        {
            throw new FormatException(
                $"The container {user} gets {Domain}file, so it cannot use the Secret {options.Secret} too. "
                    + "Let an init container copy the file from that Secret to an emptyDir, "
                    + $"and name the other containers in {Domain}containers."
            );
        }

        Require(
            chosen.All(one => PodTemplate.CanMount(pod, one, file)),
            "file",
            "a path at which the manifest mounts nothing, and outside the mounts of Secrets and ConfigMaps"
        );
        return options;

        string? Get(string name) => (string?)annotations[Domain + name];

        string[] List(string name) => Get(name)?.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries) ?? [];

        void Require(bool isValid, string name, string expected)
        {
            if (!isValid)
            {
                var found = Get(name) is { } value ? $"'{value}'" : "missing";
                throw new FormatException($"The annotation {Domain}{name} is {found}. Write {expected}.");
            }
        }
    }
}
