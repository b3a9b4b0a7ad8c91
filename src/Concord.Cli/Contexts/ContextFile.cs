using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Client;

namespace Concord.Cli.Contexts;

/// <summary>A cluster with a name: its endpoints, the paths of its certificates, and the session there.</summary>
internal sealed record SavedContext(string Name, IReadOnlyList<Uri> Endpoints)
{
    public string? CaFile { get; init; }

    public string? CertificateFile { get; init; }

    public string? KeyFile { get; init; }

    public bool SkipVerification { get; init; }

    public SavedSession? Session { get; init; }

    public bool Covers(IEnumerable<Uri> endpoints) => endpoints.All(Endpoints.Contains);

    /// <summary>Adds what the flags and variables leave open.</summary>
    public ConcordTlsOptions Complete(ConcordTlsOptions named)
    {
        var tls = named.CertificateFile is null
            ? named with
            {
                CertificateFile = CertificateFile,
                KeyFile = KeyFile,
            }
            : named;
        return tls is { CaFile: null, SkipVerification: false }
            ? tls with
            {
                CaFile = CaFile,
                SkipVerification = SkipVerification,
            }
            : tls;
    }
}

internal sealed record SavedSession(string Id, string User, DateTimeOffset Expires, string Token);

/// <summary>The file <c>concord/contexts.json</c> in the user's configuration folder.</summary>
internal sealed record ContextFile(int Version, IReadOnlyList<SavedContext> Contexts, string? Current = null)
{
    private const int KnownVersion = 1;

    /// <summary>It follows only from variables. Null if they name no folder, as in many containers.</summary>
    public static string? PathOf(CliHost host)
    {
        string? Under(string variable, string folder = "") =>
            host.Variable(variable) is { } root && Path.IsPathFullyQualified(root)
                ? Path.Join(root, folder, "concord", "contexts.json")
                : null;

        return Under("XDG_CONFIG_HOME") ?? (OperatingSystem.IsWindows() ? Under("APPDATA") : Under("HOME", ".config"));
    }

    public static ContextFile Read(CliHost host)
    {
        if (PathOf(host) is not { } path)
        {
            return new(KnownVersion, []);
        }

        try
        {
            if (!File.Exists(TargetOf(path)))
            {
                return new(KnownVersion, []);
            }

            var bytes = File.ReadAllBytes(path);
            if (JsonSerializer.Deserialize(bytes, ContextFileJson.Default.FileVersion) is not { Version: KnownVersion })
            {
                throw Unusable(
                    path,
                    $"it does not have version {KnownVersion}",
                    "Upgrade concord, or remove the file."
                );
            }

            var file = JsonSerializer.Deserialize(bytes, ContextFileJson.Default.ContextFile)!;
            return file.Contexts.All(IsWhole) ? file : throw new JsonException();
        }
        catch (JsonException)
        {
            // The parser's message may quote a token.
            throw Unusable(path, "it is damaged", "Remove it, and run 'concord login'.");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw Unusable(path, error.Message, "Check its owner and mode.");
        }

        static bool IsWhole(SavedContext? context) =>
            context is { Endpoints.Count: > 0, Session: null or { Token.Length: > 0 } }
            && context.Endpoints.All(static one => one is { IsAbsoluteUri: true, Scheme: "http" or "https" });
    }

    public SavedContext? Find(string? name) => Contexts.FirstOrDefault(one => one.Name == name);

    public SavedContext Get(string name) =>
        Find(name)
        ?? throw new CommandException(
            ExitCode.NotFound,
            $"There is no context '{name}'.",
            "See 'concord context list', or add it with 'concord login'."
        );

    public ContextFile Without(string name) => this with { Contexts = [.. Contexts.Where(one => one.Name != name)] };

    public ContextFile With(SavedContext context) =>
        this with
        {
            Contexts =
            [
                .. Without(context.Name)
                    .Contexts.Append(context)
                    .OrderBy(static one => one.Name, StringComparer.Ordinal),
            ],
        };

    public static string RequirePath(CliHost host) =>
        PathOf(host)
        ?? throw new CommandException(
            ExitCode.Failure,
            "There is no configuration folder for the session.",
            "Set XDG_CONFIG_HOME to an absolute path."
        );

    /// <summary>Reads, changes and writes the file while other commands wait, so that no change is lost.</summary>
    /// <returns>The content before the change.</returns>
    public static async Task<ContextFile> UpdateAsync(
        CliHost host,
        Func<ContextFile, ContextFile> change,
        CancellationToken stop
    )
    {
        var path = RequirePath(host);
        try
        {
            using var writer = await ContextFileWriter.OpenAsync(TargetOf(path), stop);
            var before = Read(host);
            writer.Write(JsonSerializer.SerializeToUtf8Bytes(change(before), ContextFileJson.Default.ContextFile));
            return before;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw Unusable(path, error.Message, "Make its folder writable, or set XDG_CONFIG_HOME.");
        }
    }

    /// <summary>Tools for dotfiles make the file a link, which a rename to its name would replace.</summary>
    private static string TargetOf(string path) =>
        new FileInfo(path) is { LinkTarget: not null } link
            ? link.ResolveLinkTarget(returnFinalTarget: true)!.FullName
            : path;

    private static CommandException Unusable(string path, string reason, string remedy) =>
        new(ExitCode.Failure, $"{path} cannot be used: {reason.TrimEnd('.')}.", remedy);
}

internal sealed record FileVersion(int Version);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    WriteIndented = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(ContextFile))]
[JsonSerializable(typeof(FileVersion))]
internal sealed partial class ContextFileJson : JsonSerializerContext;
