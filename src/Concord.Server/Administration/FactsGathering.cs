using Concord.AccessControl.Machines;
using Concord.Api.Native.Configs;
using Concord.Configuration.Releases;
using Concord.Http;
using Concord.Mvcc;
using Concord.Operations;
using Concord.Protocol.V1;
using Concord.Store;

namespace Concord.Server.Administration;

/// <summary>Collects the facts for <see cref="ProductionChecks"/> from the store and from all members.</summary>
internal sealed class FactsGathering(
    IStore store,
    ICluster cluster,
    OwnFacts own,
    ConfigAccess configs,
    MachineAdministration machines,
    BackupSchedule? backups = null
)
{
    /// <summary>The answer must fit into a message, and one policy usually covers them all.</summary>
    private const int UnprotectedMax = 100;

    /// <summary>The answer must fit into a message. The next run lists further ones.</summary>
    private const int OldDocumentsMax = 100;

    /// <summary>A frozen member must not use up the caller's deadline.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(4);

    public async Task<ClusterFacts> GatherAsync(HttpContext http)
    {
        // The others come first, so that no permit is held while they answer.
        MemberFacts[] members = [own.Read(), .. await AskOthersAsync(http.RequestAborted)];
        var tokens = await machines.ListTokensAsync(http.Context());
        var unprotected = await configs.Policies(http).ListUnprotectedAsync(UnprotectedMax, http.RequestAborted);
        var documents = await DocumentHarms.ListStoredAsync(configs.Store(http), OldDocumentsMax, http.RequestAborted);
        var view = store.View;
        return new()
        {
            NowUnixMs = store.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            Members = { members.OrderBy(static one => one.Name, StringComparer.Ordinal) },
            Silent =
            {
                cluster
                    .Members.Select(static one => one.Name.Length > 0 ? one.Name : $"{one.Id:x}")
                    .Except(members.Select(static one => one.Name)),
            },
            HasAccessControl = view.Auth.IsEnabled,
            LastBackupUnixMs = backups?.Newest?.ToUnixTimeMilliseconds() ?? 0,
            Unprotected = { unprotected },
            OldDocuments = { documents },
            Tokens =
            {
                tokens
                    .Where(static one => one.ExpiresUnixMs > 0)
                    .Select(static one => new ClusterFacts.Types.Token
                    {
                        Name = one.Name,
                        ExpiresUnixMs = one.ExpiresUnixMs,
                    }),
            },
            Problems = { ClusterProblems.In(view, backups: null, isRoot: true) },
        };
    }

    private async Task<IEnumerable<MemberFacts>> AskOthersAsync(CancellationToken cancellation)
    {
        if (store.MembersWithout(FeatureLevel.Sixth).Count > 0)
        {
            return [];
        }

        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeLimit.CancelAfter(TimeLimit);
        var answers = await cluster.AskOthersAsync(OwnFacts.Question, timeLimit.Token);
        return answers
            .Where(static one => one.Told is { IsEmpty: false })
            .Select(static one => MemberFacts.Parser.ParseFrom(one.Told!.Value.Span));
    }
}
