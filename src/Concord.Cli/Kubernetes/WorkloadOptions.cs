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

    /// <summary>
    /// Release references cannot stand for what the manifest reads from the fixed Secret. So that Secret gets each
    /// release itself, and a marker makes Kubernetes replace the pods.
    /// </summary>
    public bool IsInPlace { get; init; }

    /// <summary>
    /// Flux applies the manifest. A new <c>env</c> entry would be merged with the release reference of its name, which
    /// is invalid, and with <c>force</c> Flux deletes an object whose dry run is invalid.
    /// </summary>
    public bool AvoidsEnv { get; init; }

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

        var known = PodTemplate.ContainersOf(pod).Select(static one => one.Text("name")).ToList();
        Require(options.Containers.All(known.Contains), "containers", $"some of {string.Join(", ", known)}");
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

    public bool Chooses(string container) => Containers.Length == 0 || Containers.Contains(container);

    /// <summary>Settings from before a change of <see cref="File"/> do not fit the fixed Secret.</summary>
    public bool IsInPlaceFor(SecretReference reference) =>
        IsInPlace && reference != SecretReference.None && reference.File == File;
}
