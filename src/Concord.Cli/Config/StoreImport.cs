using System.CommandLine;
using System.Text.RegularExpressions;
using Concord.Cli.Mirrors;
using Concord.Cli.Output;
using Concord.Client.Configs;
using Concord.Connectors;

namespace Concord.Cli.Config;

/// <summary>Imports settings from another store that services have read until now.</summary>
internal sealed partial class StoreImport
{
    /// <summary>The server takes this many keys in one edit.</summary>
    private const int KeysPerEdit = 1000;

    public Option<string?> Key { get; } =
        new("--store-key")
        {
            HelpName = "KEY",
            Description = "For a store: the hash, prefix or node to import. Default: the application's name",
        };

    public Option<string?> Separator { get; } =
        SeparatorOption.Create("For a store: the separator between the parts of a setting's name");

    public Option<string?> Tls { get; } =
        new("--store-tls")
        {
            HelpName = "DIR",
            Description = "For a store: its certificate authority (ca.crt) and a client certificate (tls.crt, tls.key)",
        };

    public Option<bool> Force { get; } =
        new("--force") { Description = "Overwrite everything, including drafts and releases by others" };

    public Option<bool> DryRun { get; } =
        new("--dry-run") { Description = "For a store: show what the draft would contain, and write nothing" };

    public DraftCondition ConditionOf(Invocation call) =>
        new() { Author = call.Author, IfMatch = call.Get(Force) ? DraftCondition.Anything : null };

    /// <summary>True if a source is the address of a store, not a file.</summary>
    public static bool IsStore(string source) => source.Contains("://", StringComparison.Ordinal);

    /// <param name="reading">How to read the document, if a node holds a whole one.</param>
    public async Task<ExitCode> RunAsync(
        Invocation call,
        string url,
        Scope scope,
        DocumentReadOptions reading,
        CancellationToken stop
    )
    {
        var key = call.Get(Key) ?? scope.Application!;
        if (MirrorStores.Problem(url, key) is { } problem)
        {
            throw new CommandException(
                ExitCode.Usage,
                "Settings cannot be imported from this source.",
                $"{char.ToUpperInvariant(problem[0])}{problem[1..]}."
            );
        }

        var path = new ConfigurationPath(scope.Application!, scope.Environment!);
        var settings = await ReadAsync(url, key, TlsOf(call, url), stop);
        if (settings.TryGetValue("", out var document) && settings.Count == 1)
        {
            return await PutAsync(
                call,
                path,
                new(FormatOf(key, document, reading.Format), document) { KeepsReferences = reading.KeepsReferences },
                stop
            );
        }

        if (reading.Format != DocumentFormat.Unspecified)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"'{key}' holds {settings.Count} single settings and no document.",
                "Leave --format out."
            );
        }

        var isKept =
            settings.Values.Any(static value => value.Contains("${", StringComparison.Ordinal))
            && await ReplacedDocument.PresentAsync(call, path, stop) is { KeepsReferences: true };
        return await EditAsync(
            call,
            path,
            InOrder(settings, call.Get(Separator) ?? MirrorStores.SeparatorOf(url), isKept),
            stop
        );
    }

    private StoreTls TlsOf(Invocation call, string url)
    {
        var tls = new StoreTls(Tls.Name, call.Get(Tls) ?? "");
        if (tls.Setting.Length > 0 && !MirrorStores.IsSecure(url))
        {
            throw new CommandException(
                ExitCode.Usage,
                "--store-tls is for an address with TLS.",
                "Write rediss://, rediss+sentinel://, etcds:// or zookeepers://."
            );
        }

        return tls.FindProblem() is { } problem
            ? throw new CommandException(ExitCode.Usage, $"--store-tls: {problem}.", "Check the directory's files.")
            : tls;
    }

    private async Task<ExitCode> EditAsync(
        Invocation call,
        ConfigurationPath path,
        List<KeyValuePair<string, string>> settings,
        CancellationToken stop
    )
    {
        if (
            settings.FirstOrDefault(static pair =>
                pair.Key.Contains('.', StringComparison.Ordinal) && !pair.Key.Contains(':', StringComparison.Ordinal)
            ) is
            { Key: { } dotted }
        )
        {
            call.ErrorScreen.Line(
                new Ink("note: ", Palette.Warning),
                Visible.Of(
                    $"'{dotted}' becomes '{dotted.Replace('.', ':')}'. For services that expect dots, "
                        + $"add the mirror with '--separator .', or start the server with '--redis-separator .'."
                )
            );
        }

        if (call.Get(DryRun))
        {
            foreach (var (name, value) in settings)
            {
                call.Screen.Line(Ink.Strong(Visible.Of(name)), " = ", Visible.Of(value));
            }

            call.Screen.Line(Ink.Dim($"{settings.Count} settings for {path}; nothing was written"));
            return ExitCode.Ok;
        }

        ConfigurationDraft? draft = null;
        var written = 0;
        try
        {
            foreach (var part in settings.Chunk(KeysPerEdit))
            {
                draft = await call.Client.Configs.EditDraftAsync(
                    path,
                    new DraftEdit { Set = part.ToDictionary() },
                    ConditionOf(call),
                    stop
                );
                written += part.Length;
            }
        }
        catch when (settings.Count > KeysPerEdit)
        {
            call.ErrorScreen.Line(
                new Ink("note: ", Palette.Warning),
                $"The import stopped after {written} of {settings.Count} settings. A part may be in the draft. "
                    + $"Repeat the import or discard the draft before you publish."
            );
            throw;
        }

        return await DraftReport.WriteAsync(call, draft!, stop);
    }

    private async Task<ExitCode> PutAsync(
        Invocation call,
        ConfigurationPath path,
        ConfigurationDocument document,
        CancellationToken stop
    )
    {
        if (!call.Get(DryRun))
        {
            await ReplacedDocument.ConfirmAsync(call, path, document.Format, stop);
            return await DraftReport.WriteAsync(
                call,
                await call.Client.Configs.PutDraftAsync(
                    path,
                    document with
                    {
                        SecretKeys = SecretKeysOption.Of(call),
                    },
                    ConditionOf(call),
                    stop
                ),
                stop
            );
        }

        if (SecretKeysOption.Of(call) is [_, ..] keys)
        {
            document = (
                await call.Client.Configs.CheckDraftAsync(path, document with { SecretKeys = keys }, stop)
            ).Document!;
        }

        foreach (var line in document.Content.Split('\n'))
        {
            call.Screen.Line(Visible.Of(line));
        }

        call.Screen.Line(
            Ink.Dim($"A document in {DocumentFormats.NameOf(document.Format)} for {path}; nothing was written")
        );
        return ExitCode.Ok;
    }

    private static DocumentFormat FormatOf(string key, string document, DocumentFormat given) =>
        given != DocumentFormat.Unspecified ? given
        : DocumentFiles.FormatByName(key) is var named and not DocumentFormat.Unspecified ? named
        : document.TrimStart().StartsWith('{') ? DocumentFormat.Json
        : throw new CommandException(
            ExitCode.Usage,
            $"'{key}' holds a document whose format is not clear.",
            $"Name it: --format {string.Join('|', DocumentFormats.Names)}"
        );

    /// <summary>
    /// The settings in order of their names. If a value looks like a reference, it is escaped, because in the other
    /// store it is text.
    /// </summary>
    /// <param name="isKept">True if the configuration keeps its references. Services would get the escape too.</param>
    private static List<KeyValuePair<string, string>> InOrder(
        IReadOnlyDictionary<string, string> settings,
        string separator,
        bool isKept
    )
    {
        var found = new List<KeyValuePair<string, string>>();
        var names = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in settings.OrderBy(static pair => PlaceOf(pair.Key), StringComparer.Ordinal))
        {
            var key = name.Replace(separator, ":", StringComparison.Ordinal);

            // The server compares keys like this, but only within one edit. A later edit would replace the value.
            var stored = (key.Contains(':', StringComparison.Ordinal) ? key : key.Replace('.', ':')).Trim();
            if (!names.TryAdd(stored, name))
            {
                throw new CommandException(
                    ExitCode.Failure,
                    $"'{names[stored]}' and '{name}' of the store would both be '{stored}', and nothing was written.",
                    "Remove one of them from the store, or use another --separator."
                );
            }

            found.Add(new(key, isKept ? value : value.Replace("${", "$${", StringComparison.Ordinal)));
        }

        return found;
    }

    /// <summary>Sorts element 9 before element 10, because no edit may leave a gap in a list.</summary>
    private static string PlaceOf(string name) => Number().Replace(name, static match => match.Value.PadLeft(9, '0'));

    [GeneratedRegex("[0-9]+", RegexOptions.CultureInvariant)]
    private static partial Regex Number();

    private static async Task<IReadOnlyDictionary<string, string>> ReadAsync(
        string url,
        string key,
        StoreTls tls,
        CancellationToken stop
    )
    {
        try
        {
            await using var store = MirrorStores.Open(url, key, tls);
            var found = await store.ReadValuesAsync(stop);
            if (found.Count == 0)
            {
                throw new CommandException(
                    ExitCode.NotFound,
                    $"There is no data in '{key}' at {MirrorStores.Show(url)}.",
                    "Name the hash, prefix or node with --store-key ('redis-cli --scan', "
                        + "'etcdctl get --prefix --keys-only /' and 'zkCli.sh ls -R /' list the existing ones)."
                );
            }

            return
                found.FirstOrDefault(static pair => pair.Value.Contains('\ufffd', StringComparison.Ordinal))
                    is { Key: { } name }
                ? throw new CommandException(
                    ExitCode.Failure,
                    $"'{name}' in '{key}' is not UTF-8 text, and nothing was written.",
                    "Remove it from the store first, or import the other settings from a file."
                )
                : found;
        }
        catch (MirrorException exception)
        {
            throw new CommandException(ExitCode.Unavailable, exception.Message, exception.Remedy);
        }
    }
}
