using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Concord.Cli.Sidecar;
using Concord.Client.Subscriptions;

namespace Concord.Cli.Kubernetes;

/// <summary>The immutable Secret with one version of a workload's settings.</summary>
internal static partial class SettingsSecret
{
    public const string Selector = $"{Label}%3D{Manager}";
    public const string Manager = "concord-sync";
    private const string Label = "app.kubernetes.io/managed-by";

    private const int SuffixLength = 21;

    /// <summary>Kubernetes' limit.</summary>
    private const int BytesMax = 1 << 20;

    /// <summary>It covers masks instead of secret values, so the name lets nobody test guesses.</summary>
    /// <param name="masked">The document with masks, if there is one. The version ignores types.</param>
    public static string NameOf(Workload workload, string version, string? masked)
    {
        var form = workload.Options!.Form;
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{workload.Uid}\n{version}\n{form}\n{masked}"));
        var name = workload.Name[..Math.Min(workload.Name.Length, 200)].TrimEnd('.');
        return $"{name}-concord-{Convert.ToHexStringLower(hash, 0, 6)}";
    }

    public static bool IsName(string name) =>
        name.Length >= SuffixLength && Suffix().IsMatch(name.AsSpan()[^SuffixLength..]);

    /// <summary>The unique ends of the names that a text mentions.</summary>
    public static IEnumerable<string> SuffixesIn(string text) => Suffix().Matches(text).Select(static one => one.Value);

    /// <param name="document">The settings in the workload's format, if that is JSON, YAML or properties.</param>
    /// <exception cref="CommandException">No Secret can hold these settings.</exception>
    public static JsonObject Of(
        string name,
        Workload workload,
        SettingsSnapshot settings,
        string? document,
        Action<string> warn
    )
    {
        var references = settings.Settings.Where(static one =>
            Shared.Conventions.SecretReference.Pattern.IsMatch(one.Value)
        );
        if (references.FirstOrDefault().Key is { } unresolved)
        {
            throw new CommandException(
                ExitCode.Failure,
                $"'{unresolved}' has a ref{{…}}, which the pods would get as text.",
                "Put the value as a secret, or move the reference to a configuration that this workload does not read."
            );
        }

        var options = workload.Options!;
        var variables = new EnvironmentVariables(options.IsUpper, options.Prefix, options.Allowed, warn)
        {
            AllowedBy = $"the annotation {WorkloadOptions.Domain}allow:",
        };
        var data = options.File is null
            ? variables.Of(settings.Settings)
            : new() { [SecretReference.FileKey] = document ?? variables.ToScript(settings.Settings) };
        if (data.Keys.FirstOrDefault(static key => !Key().IsMatch(key)) is { } wrong)
        {
            throw new CommandException(
                ExitCode.Failure,
                $"A Secret cannot have the key '{wrong}'.",
                "Use at most 253 ASCII characters, or a file."
            );
        }

        if (data.Values.Sum(Encoding.UTF8.GetByteCount) > BytesMax)
        {
            throw new CommandException(ExitCode.Failure, "The settings exceed the 1 MiB of a Secret.", "Shorten them.");
        }

        return new()
        {
            ["metadata"] = MetadataOf(name, workload),
            ["immutable"] = true,
            ["stringData"] = new JsonObject(
                data.Select(static one => KeyValuePair.Create(one.Key, (JsonNode?)one.Value))
            ),
        };
    }

    public static JsonObject MetadataOf(string name, Workload owner) =>
        new()
        {
            ["name"] = name,
            ["labels"] = new JsonObject { [Label] = Manager },
            ["ownerReferences"] = new JsonArray(owner.ToObjectReference()),
        };

    [GeneratedRegex("-concord-[0-9a-f]{12}")]
    private static partial Regex Suffix();

    [GeneratedRegex(@"^(?!\.\.|\.$)[-._a-zA-Z0-9]{1,253}$")]
    private static partial Regex Key();
}
