using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Output;
using Concord.Client.Configs;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.FeatureFlags;

/// <param name="Release">Null for a draft, and if nothing had to change.</param>
internal sealed record FlagChangedJson(
    FlagJson? Flag,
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
    private readonly PublishArguments _publish = new([V1.Harms.LockOut], needsMessage: false);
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
        var change = new V1.ChangeFlagRequest
        {
            Id = path.ToMessage(),
            Flag = new() { Name = call.Get(_flag), Enabled = Name == "on" },
            Author = options.Author,
            Message = options.Message,
            DryRun = options.DryRun,
            Emergency = options.Emergency,
            Remove = Name == "delete",
            Draft = call.Get(_draft) && !options.DryRun,
        };
        if (Name is "on" or "off")
        {
            change.Fields.Add("enabled");
        }

        _definition?.ApplyTo(change, call);
        var result = await _publish.SendAsync(
            call,
            given =>
                call.Client.Flags.ChangeFlagAsync(
                    new(change) { Confirm = { given.Confirm } },
                    cancellationToken: stop
                ).ResponseAsync,
            stop
        );
        var flag = result.Flag is null ? null : new FlagJson(result.Flag);
        var (created, release, draft) = (result.Created, result.Release?.ToRecord(), result.Draft?.ToRecord());
        var overlays = result.Overlays.Select(ConfigsMapping.ToRecord).ToList();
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
            Ink.Strong(Visible.Of(flag?.Name ?? change.Flag.Name)),
            $" {(draft is not null || release is { DryRun: true } ? "would be" : "is")} {Visible.Of(state)}",
            change.Remove && flag is not null ? $", as inherited from {flag.Source}." : "."
        );
        WriteOff(call.Screen, flag, overlays);
        if (release is { DryRun: true })
        {
            ChangeList.Write(call.Screen, release.Diff);
        }
        else if (draft is not null)
        {
            var paths = string.Join(' ', overlays.Prepend(draft.Path));
            call.Screen.Hint($"Publish it, or ask for a review:  concord review request {paths} -m 'why'");
        }

        ImpactReport.Write(call, release?.Impact, warnings);
        return ExitCode.Ok;
    }

    private static void WriteOff(Screen screen, FlagJson? flag, List<ConfigurationPath> overlays)
    {
        if (overlays.Count > 0)
        {
            screen.Line(Visible.Of($"That includes {string.Join(", ", overlays)}."));
        }

        if (
            flag is { Enabled: false }
            && flag.Variants.FirstOrDefault(one => one.Name == flag.DefaultVariant) is { } variant
        )
        {
            var value = variant.Value.Length == 0 ? "" : $", with the value {variant.Value}";
            screen.Line(Visible.Of($"While it is off, everybody gets the variant {variant.Name}{value}."));
        }
    }
}
