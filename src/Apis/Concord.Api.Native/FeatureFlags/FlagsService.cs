using Concord.Api.Native.Configs;
using Concord.Api.Native.Configs.Rpc;
using Concord.Api.Native.Overview;
using Concord.Api.Native.Rollouts;
using Concord.Configuration.Delivery;
using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Releases;
using Concord.Configuration.Rollouts;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Api.Native.FeatureFlags;

/// <summary>Flags for people, who see masks instead of secrets.</summary>
internal sealed class FlagsService(ConfigAccess access, RolloutAccess rollouts, OverviewService overview)
    : Flags.FlagsBase
{
    public override async Task<ListFlagsResponse> ListFlags(ListFlagsRequest request, ServerCallContext context)
    {
        var path = Path(request.Id);
        var drafted = request.WithDraft
            ? await access
                .Reader(context.GetHttpContext())
                .GetDraftedAsync(path, FlagSet.KeyOf(path), context.CancellationToken)
            : null;
        var published = await PublishedAsync();
        var flags = drafted is null ? published : FlagSet.Of(drafted);
        return new()
        {
            Flags = { flags.All.Select(Compared) },
            Ignored = { flags.Ignored },
            Release = published.Release,
        };

        async Task<FlagSet> PublishedAsync()
        {
            try
            {
                return await ReadAsync(request.Id, context);
            }
            catch (ConfigException e) when (drafted is not null && e.Error.Code == ConfigErrorCode.UnknownEnvironment)
            {
                return FlagSet.Empty;
            }
        }

        FlagInfo Compared(Flag flag)
        {
            var info = Info(flag);
            var version =
                drafted is null ? info.Version
                : published.Find(flag.Name) is { } old ? FlagSummary.Of(old).Version
                : "";
            (info.IsDrafted, info.Version) = (info.Version != version, version);
            return info;
        }
    }

    public override async Task<EvaluateFlagsResponse> EvaluateFlags(
        EvaluateFlagsRequest request,
        ServerCallContext context
    )
    {
        var (flags, response) = (await ReadAsync(request.Id, context), new EvaluateFlagsResponse());
        foreach (var flag in request.Flag.Length == 0 ? flags.All : [flags.Require(request.Flag)])
        {
            var result = await flag.EvaluateAsync(request.User, request.Groups, context.CancellationToken);
            response.Results.Add(
                new EvaluateFlagsResponse.Types.Result
                {
                    Name = flag.Name,
                    Enabled = result.Enabled,
                    Variant = result.Variant ?? "",
                    Value = result.Value ?? "",
                    Explanation = result.Explanation + (flag.HasSecrets ? " Its secrets were not read." : ""),
                }
            );
        }

        return response;
    }

    public override async Task<ChangeFlagResponse> ChangeFlag(ChangeFlagRequest request, ServerCallContext context)
    {
        var http = context.GetHttpContext();
        var changes = new FlagChanges(access.Drafts(http), access.Releases(http))
        {
            AbortRollout = (rollout, reason) =>
                rollouts
                    .For(http)
                    .ControlAsync(rollout, RolloutCommand.Abort, request.Author, reason, context.CancellationToken),
        };
        var outcome = await changes.ApplyAsync(Path(request.Id), request, context.CancellationToken);
        if (outcome.StaysOn is { } error)
        {
            throw new ConfigException(error);
        }

        var (flag, isCreated, release, draft) = outcome;
        return new()
        {
            Flag = flag is null ? null : Info(flag),
            Created = isCreated,
            AbortedRollouts = { outcome.AbortedRollouts },
            Overlays = { outcome.Overlays.Select(Messages.Id) },
            Release = release is null ? null : Messages.Outcome(release),
            Draft = draft is null ? null : Messages.Draft(draft),
        };
    }

    public override Task<FlagRules> GetFlagRules(ListFlagsRequest request, ServerCallContext context) =>
        overview.For(context).FlagRulesAsync(Path(request.Id), context.CancellationToken);

    private static ConfigPath Path(ConfigurationId id) => FlagSet.PathOf(Requests.Path(id));

    private static FlagInfo Info(Flag flag) => new(FlagSummary.Of(flag)) { Source = Messages.Id(flag.Source) };

    private Task<FlagSet> ReadAsync(ConfigurationId id, ServerCallContext context) =>
        access
            .Reader(context.GetHttpContext())
            .GetFlagsAsync(FlagSet.KeyOf(Path(id)), forService: false, context.CancellationToken);
}
