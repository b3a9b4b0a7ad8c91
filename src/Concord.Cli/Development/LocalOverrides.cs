using Concord.Cli.Config;
using Concord.Cli.Files;
using Concord.Cli.Sidecar;
using Concord.Client.Configs;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Development;

/// <summary>The values of <c>--set</c> and of the local file. It follows the file, which need not exist yet.</summary>
internal sealed class LocalOverrides(Invocation call, string file, V1.LocalValues given, SidecarLog log)
{
    public const string DefaultFile = "concord.local.yaml";

    private volatile V1.LocalValues _current = new();

    /// <summary>A change makes a new object.</summary>
    public V1.LocalValues Current => _current;

    public string Summary => _current.File is null ? "" : $" and {file}";

    /// <exception cref="CommandException">The file cannot be used.</exception>
    public static async Task<LocalOverrides> OpenAsync(
        Invocation call,
        string? file,
        Dictionary<string, string> pairs,
        SidecarLog log,
        CancellationToken stop
    )
    {
        if (file is not null && !File.Exists(file))
        {
            throw new CommandException(ExitCode.Usage, $"There is no file '{file}'.");
        }

        var (set, types) = PutCommand.SplitTypes(pairs);
        var given = new V1.LocalValues
        {
            Set = { set },
            ValueTypes = { types.ToDictionary(static one => one.Key, static one => (V1.SettingType)one.Value) },
        };
        var overrides = new LocalOverrides(call, file ?? DefaultFile, given, log);
        await overrides.TakeAsync(await overrides.ReadAsync(stop), stop);
        return overrides;
    }

    /// <summary>It polls, because notifications miss some editors' ways of saving, and mounted folders.</summary>
    public async Task FollowAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(DevSettings.LookInterval, call.Host.Time);
        var (seen, told) = (_current.File, default(string));
        while (await timer.WaitForNextTickAsync(stop))
        {
            try
            {
                // While an editor saves, the file may be missing or incomplete. So it must be the same twice.
                var (before, now) = (seen, await ReadAsync(stop));
                seen = now;
                if (Equals(now, before) && !Equals(now, _current.File))
                {
                    await TakeAsync(now, stop);
                }

                told = Equals(now, _current.File) ? null : told;
            }
            catch (CommandException fault)
            {
                if (told != fault.Message)
                {
                    log.Warn($"{told = fault.Message} The program keeps its values.");
                }
            }
        }
    }

    private async Task<V1.Document?> ReadAsync(CancellationToken stop)
    {
        var reading = new DocumentReadOptions(DocumentFormat.Unspecified, null, "fill") { HasEncodingOption = false };
        return File.Exists(file) ? (await DocumentFiles.ReadAsync(call, file, reading, stop)).ToMessage() : null;
    }

    private async Task TakeAsync(V1.Document? document, CancellationToken stop)
    {
        if (document is not null)
        {
            try
            {
                ConfigDocument.From((ConfigFormat)document.Format, document.Content).Parse(ConfigNames.DefaultName);
            }
            catch (ConfigException e)
            {
                var line = e.Error.Line > 0 ? $", line {e.Error.Line}" : "";
                throw new CommandException(ExitCode.Usage, $"{file}{line}: {e.Error.Message}", e.Error.Remedy);
            }

            if (_current.File is null && file == DefaultFile)
            {
                await KeepOutOfGitAsync(stop);
            }
        }

        _current = new(given) { File = document };
    }

    /// <summary>The file may have passwords. The clone's own list of exclusions changes no tracked file.</summary>
    private async Task KeepOutOfGitAsync(CancellationToken stop)
    {
        if (
            await GitCommit.GitAsync(".", ["rev-parse", "--git-path", "info/exclude"], stop) is not { } list
            || await GitCommit.GitAsync(".", ["check-ignore", "--no-index", DefaultFile], stop) is not null
        )
        {
            return;
        }

        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(list)!);
            await File.AppendAllTextAsync(list, $"\n{DefaultFile}\n", stop);
            log.Note($"Added {DefaultFile} to {list}, so that git ignores it.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            log.Warn($"Add {DefaultFile} to .gitignore. {list} cannot be written: {e.Message}");
        }
    }
}
