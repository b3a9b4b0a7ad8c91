using Concord.Cli.Output;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Connectors;

namespace Concord.Cli.Mirrors;

/// <param name="Behind">The newest release is not there yet.</param>
/// <param name="BehindSince">
/// When the first missing release was published. It is null for a moment after each release.
/// </param>
/// <param name="Since">When the state or the error last changed.</param>
internal sealed record MirrorJson(
    string Name,
    string Url,
    string Application,
    string Environment,
    string Key,
    long Revision,
    bool Behind,
    DateTimeOffset? BehindSince,
    DateTimeOffset? Since,
    string? Error,
    string? Remedy,
    string? Member,
    long Mended
);

internal sealed record MirrorListJson(IReadOnlyList<MirrorJson> Mirrors);

internal sealed class MirrorListCommand : CliCommand
{
    public MirrorListCommand()
        : base("list", "List the mirrors. Shows whether each has the newest release, and the reason if not.") =>
        Add(OutputOption.TableOrJson());

    public override IReadOnlyList<string> Examples { get; } = ["concord mirror list", "concord mirror list -o json"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var mirrors = new List<MirrorJson>();
        foreach (var (name, record, revision) in await MirrorCommands.ReadAsync(call, stop))
        {
            mirrors.Add(await LookAsync(call, name, record, revision, stop));
        }

        if (call.WantsJson)
        {
            call.WriteJson(new(mirrors), OutputJson.Pretty.MirrorListJson);
            return ExitCode.Ok;
        }

        var table = new TableView(
            new("NAME"),
            new("SETTINGS"),
            new("IN"),
            new("STATE", KeepWidth: true),
            new("BEHIND", KeepWidth: true),
            new("SINCE", KeepWidth: true),
            new("MENDED", Right: true, Dispensable: true)
        );
        foreach (var mirror in mirrors)
        {
            table.Row(
                Ink.Strong(Visible.Of(mirror.Name)),
                $"{mirror.Application}/{mirror.Environment}",
                $"{Visible.Of(mirror.Key)} at {mirror.Url}",
                mirror.Error is not null ? new Ink("failing", Palette.Removed)
                    : mirror.Behind ? new Ink("behind", Palette.Changed)
                    : new Ink("up to date", Palette.Added),
                !mirror.Behind ? "-"
                    : mirror.BehindSince is { } missing ? Moment.Since(missing, call.Host.Time)
                    : "now",
                mirror.Since is { } since ? Moment.Since(since, call.Host.Time) : "-",
                $"{mirror.Mended}"
            );
        }

        call.Screen.Table(table);
        foreach (var mirror in mirrors.Where(static mirror => mirror.Error is not null))
        {
            call.Screen.Line(Ink.Strong(Visible.Of(mirror.Name)), ": ", Visible.Of($"{mirror.Error} {mirror.Remedy}"));
        }

        return ExitCode.Ok;
    }

    private static async Task<MirrorJson> LookAsync(
        Invocation call,
        string name,
        MirrorRecord record,
        long added,
        CancellationToken stop
    )
    {
        var stored = await call.Client.Kv.GetAsync(MirrorRecords.StatePrefix + name, cancellationToken: stop);
        var state = stored is null || stored.ModRevision < added ? null : MirrorRecords.DecodeState(stored.Value.Span);
        var newest = 0L;
        try
        {
            newest = (
                await call.Client.Configs.GetMaskedAsync(
                    new ConfigurationView(record.Application, record.Environment),
                    cancellationToken: stop
                )
            ).Revision;
        }
        catch (ConcordServerException exception) when (!exception.IsTransient)
        {
            // The configuration is withdrawn, or this user may not read it. Show the state that the server has stored
            // for the mirror.
        }

        return new(
            name,
            MirrorStores.Show(record.Url),
            record.Application,
            record.Environment,
            record.Key,
            state?.Revision ?? 0,
            (state?.Revision ?? 0) < newest,
            state?.BehindSinceUnixMs is { } missing ? DateTimeOffset.FromUnixTimeMilliseconds(missing) : null,
            state is null ? null : DateTimeOffset.FromUnixTimeMilliseconds(state.TimeUnixMs),
            state?.Error,
            state?.Remedy,
            state?.Member,
            state?.Mended ?? 0
        );
    }
}
