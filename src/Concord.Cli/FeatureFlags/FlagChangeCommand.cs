using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Output;
using Concord.Client.Configs;
using Concord.Client.FeatureFlags;

namespace Concord.Cli.FeatureFlags;

/// <param name="Release">Null for a draft, and if nothing had to change.</param>
internal sealed record FlagChangedJson(
    FlagDetails? Flag,
    bool Created,
    long? Release,
    bool Drafted,
    bool DryRun,
    ChangeImpact? Impact
);

/// <summary><c>flag on</c>, <c>off</c>, <c>set</c> and <c>delete</c>.</summary>
internal sealed class FlagChangeCommand : CliCommand
{
    private readonly Argument<ConfigurationPath> _path = FlagCommands.Path();
    private readonly Argument<string> _flag = new("FLAG") { Description = "The flag, such as new-checkout" };
    private readonly FlagOptions? _definition;
    private readonly PublishArguments _publish = new([Protocol.V1.Harms.LockOut], needsMessage: false);
    private readonly Option<bool> _draft = new("--draft")
    {
        Description = "Only save a draft, for a review or a rollout",
    };

    public FlagChangeCommand(string verb, string description, string exampleOptions)
        : base(verb, description)
    {
        Examples = [$"concord flag {verb} orders/prod new-checkout{exampleOptions}"];
        _definition = verb is "on" or "set" ? new() : null;
        Add(_path);
        Add(_flag);
        _definition?.AddTo(this);
        _publish.AddTo(this);
        Add(_draft);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; }

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var (path, options) = (call.Get(_path), _publish.Options(call));
        var change = new FlagChange(call.Get(_flag))
        {
            Author = options.Author,
            Message = options.Message,
            DryRun = options.DryRun,
            Emergency = options.Emergency,
            Enabled = Name is "on" or "off" ? Name == "on" : null,
            Remove = Name == "delete",
            AsDraft = call.Get(_draft) && !options.DryRun,
        };
        change = _definition?.ApplyTo(change, call) ?? change;
        var result = await _publish.SendAsync(
            call,
            given => call.Client.Flags.ChangeAsync(path, change with { Confirm = given.Confirm }, stop),
            stop
        );
        var (flag, created, release, draft) = result;
        PublishReport.Warn(
            call,
            result.AbortedRollouts.Select(static one => $"Rollout {one} is aborted, because it changes this flag.")
        );
        if (draft is not null)
        {
            DraftReport.Warn(call, draft);
        }

        var warnings = release?.Warnings ?? [];
        if (call.WantsJson)
        {
            call.WriteJson(
                new(flag, created, release?.Release, draft is not null, options.DryRun, release?.Impact),
                OutputJson.Pretty.FlagChangedJson
            );
            ImpactReport.Write(call, release?.Impact, warnings);
            return ExitCode.Ok;
        }

        var outcome =
            draft is not null ? "Draft saved"
            : release is null
                ? result.AbortedRollouts.Count > 0 ? "Taken back from the canaries"
                    : "Nothing to change"
            : release.DryRun ? "Dry run"
            : $"Release {release.Release} is published";
        var state =
            flag is null ? "deleted"
            : flag.Enabled ? $"on for {flag.Audience}"
            : $"off (audience: {flag.Audience})";
        call.Screen.Line(
            $"{outcome}: {(created ? "the new flag " : "")}",
            Ink.Strong(Visible.Of(flag?.Name ?? change.Name)),
            $" {(draft is not null || release is { DryRun: true } ? "would be" : "is")} {Visible.Of(state)}",
            change.Remove && flag is not null ? $", as inherited from {flag.Source}." : "."
        );
        WriteOff(call.Screen, result);
        if (release is { DryRun: true })
        {
            ChangeList.Write(call.Screen, release.Diff);
        }
        else if (draft is not null)
        {
            var paths = string.Join(' ', result.Overlays.Prepend(draft.Path));
            call.Screen.Hint($"Publish it, or ask for a review:  concord review request {paths} -m 'why'");
        }

        ImpactReport.Write(call, release?.Impact, warnings);
        return ExitCode.Ok;
    }

    private static void WriteOff(Screen screen, FlagChangeResult result)
    {
        if (result.Overlays.Count > 0)
        {
            screen.Line(Visible.Of($"That includes {string.Join(", ", result.Overlays)}."));
        }

        if (
            result.Flag is { Enabled: false } flag
            && flag.Variants.FirstOrDefault(one => one.Name == flag.DefaultVariant) is { } variant
        )
        {
            var value = variant.Value.Length == 0 ? "" : $", with the value {variant.Value}";
            screen.Line(Visible.Of($"While it is off, everybody gets the variant {variant.Name}{value}."));
        }
    }
}
