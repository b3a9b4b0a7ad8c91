using Concord.Client.Configs;
using Grpc.Core;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.FeatureFlags;

/// <summary>
/// Manages feature flags. The name in a path is ignored. Services do not need this: they evaluate flags themselves,
/// after <c>builder.AddConcordFlags()</c>.
/// </summary>
public sealed class FlagsClient
{
    private readonly V1.Flags.FlagsClient _flags;

    internal FlagsClient(CallInvoker invoker) => _flags = new(invoker);

    public async Task<FlagList> ListAsync(ConfigurationPath path, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(path);
        var answer = await _flags
            .ListFlagsAsync(new() { Id = path.ToMessage() }, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return new([.. answer.Flags.Select(ToRecord)], [.. answer.Ignored], answer.Release);
    }

    /// <param name="flag">Empty evaluates all flags.</param>
    public async Task<IReadOnlyList<FlagEvaluation>> EvaluateAsync(
        ConfigurationPath path,
        string flag,
        string user,
        IEnumerable<string> groups,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(path);
        var request = new V1.EvaluateFlagsRequest
        {
            Id = path.ToMessage(),
            Flag = flag,
            User = user,
            Groups = { groups },
        };
        var answer = await _flags
            .EvaluateFlagsAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return
        [
            .. answer.Results.Select(static one => new FlagEvaluation(
                one.Name,
                one.Enabled,
                OrNull(one.Variant),
                OrNull(one.Value),
                one.Explanation
            )),
        ];
    }

    /// <summary>
    /// Publishes this change alone. Drafts stay as they are. If somebody keeps a flag that is turned off, the release
    /// is made, and the error has the code <c>flag_stays_on</c>.
    /// </summary>
    public async Task<FlagChangeResult> ChangeAsync(
        ConfigurationPath path,
        FlagChange change,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(path);
        ArgumentNullException.ThrowIfNull(change);
        (string Name, object? Value)[] fields =
        [
            ("enabled", change.Enabled),
            ("description", change.Description),
            ("owner", change.Owner),
            ("percent", change.Percent),
            ("users", change.Users),
            ("groups", change.Groups),
            ("excluded_users", change.ExcludedUsers),
            ("variants", change.Variants),
            ("default_variant", change.DefaultVariant),
        ];
        var request = new V1.ChangeFlagRequest
        {
            Id = path.ToMessage(),
            Flag = ToMessage(change),
            Fields = { fields.Where(static one => one.Value is not null).Select(static one => one.Name) },
            Create = change.Create,
            Remove = change.Remove,
            Draft = change.AsDraft,
            Author = change.Author,
            Message = change.Message,
            DryRun = change.DryRun,
            Emergency = change.Emergency,
            Confirm = { change.Confirm },
        };
        var answer = await _flags
            .ChangeFlagAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return new(
            answer.Flag is null ? null : ToRecord(answer.Flag),
            answer.Created,
            answer.Release?.ToRecord(),
            answer.Draft?.ToRecord()
        )
        {
            AbortedRollouts = [.. answer.AbortedRollouts],
            Overlays = [.. answer.Overlays.Select(static one => one.ToRecord())],
            NameWarning = OrNull(answer.NameWarning),
        };
    }

    private static V1.FlagInfo ToMessage(FlagChange change) =>
        new()
        {
            Name = change.Name,
            Enabled = change.Enabled ?? false,
            Description = change.Description ?? "",
            Owner = change.Owner ?? "",
            Percent = change.Percent ?? 0,
            Users = { change.Users ?? [] },
            Groups =
            {
                (change.Groups ?? []).Select(static one => new V1.FlagInfo.Types.Group
                {
                    Name = one.Name,
                    Percent = one.Percent,
                }),
            },
            ExcludedUsers = { change.ExcludedUsers ?? [] },
            Variants =
            {
                (change.Variants ?? []).Select(static one => new V1.FlagInfo.Types.Variant
                {
                    Name = one.Name,
                    Percent = one.Percent,
                    Value = one.Value,
                }),
            },
            DefaultVariant = change.DefaultVariant ?? "",
        };

    private static FlagDetails ToRecord(V1.FlagInfo flag) =>
        new()
        {
            Name = flag.Name,
            Enabled = flag.Enabled,
            Description = flag.Description,
            Owner = flag.Owner,
            Audience = flag.Audience,
            Percent = flag.Percent,
            Users = [.. flag.Users],
            Groups = [.. flag.Groups.Select(static one => new FlagGroup(one.Name, one.Percent))],
            ExcludedUsers = [.. flag.ExcludedUsers],
            Variants = [.. flag.Variants.Select(static one => new FlagVariant(one.Name, one.Percent, one.Value))],
            DefaultVariant = OrNull(flag.DefaultVariant),
            Problem = OrNull(flag.Problem),
            Source = flag.Source.ToRecord(),
        };

    private static string? OrNull(string text) => text.Length == 0 ? null : text;
}
