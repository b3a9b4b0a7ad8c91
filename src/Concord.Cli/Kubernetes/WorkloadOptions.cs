using System.Globalization;
using System.Text.Json.Nodes;
using Concord.Cli.Sidecar;
using Concord.Client.Configs;

namespace Concord.Cli.Kubernetes;

/// <summary>What the annotations of a workload ask for.</summary>
/// <param name="Deadline">How long it may take until one more pod is ready.</param>
internal sealed record WorkloadOptions(
    ConfigurationView View,
    string? File,
    bool IsUpper,
    string Prefix,
    string[] Allowed,
    string[] Containers,
    TimeSpan Deadline
)
{
    public const string Domain = "concord/";
    public const string Config = Domain + "config";

    /// <summary>Kubernetes' default for a Deployment. A StatefulSet has none.</summary>
    private const int DeadlineSeconds = 600;

    private static readonly string[] Names =
    [
        "config",
        "file",
        "upper",
        "prefix",
        "allow",
        "containers",
        "deadline-seconds",
    ];

    public string? Format =>
        Path.GetExtension(File)?.TrimStart('.') switch
        {
            "yml" => "yaml",
            var other => other,
        };

    /// <exception cref="FormatException">An annotation is wrong.</exception>
    public static WorkloadOptions Of(JsonObject annotations, JsonNode spec)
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
            ConfigurationPath.TryParse(Get("config")!, out var path, out _),
            "config",
            "APP/ENV[/NAME][@LABEL=VALUE,…]"
        );
        Require(Get("upper") is null or "true" or "false", "upper", "true or false");
        var seconds = (int?)spec["progressDeadlineSeconds"] ?? DeadlineSeconds;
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
            TimeSpan.FromSeconds(seconds)
        );
        Require(
            options.File is null || (options.File.StartsWith('/') && FileRenderer.Formats.Contains(options.Format)),
            "file",
            $"an absolute path with one of the extensions {string.Join(", ", FileRenderer.Formats)}"
        );
        var known = SecretReference
            .ContainersOf(spec["template"]!["spec"]!)
            .Select(static one => one.Text("name"))
            .ToList();
        Require(options.Containers.All(known.Contains), "containers", $"some of {string.Join(", ", known)}");
        return options;

        string? Get(string name) => (string?)annotations[Domain + name];

        string[] List(string name) => Get(name)?.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries) ?? [];

        void Require(bool isValid, string name, string expected)
        {
            if (!isValid)
            {
                throw new FormatException($"The annotation {Domain}{name} is '{Get(name)}'. Write {expected}.");
            }
        }
    }
}
