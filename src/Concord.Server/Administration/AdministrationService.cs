using System.Text;
using Concord.Api;
using Concord.Api.Errors;
using Concord.Connectors;
using Concord.Http;
using Concord.Http.Calls;
using Concord.Http.InProcess;
using Concord.Operations;
using Concord.Protocol.V1;
using Concord.Settings;
using Concord.Store;
using Grpc.Core;
using MemberAddition = Concord.Operations.MemberAddition;

namespace Concord.Server.Administration;

/// <summary>The Cluster service of concord.v1.</summary>
internal sealed class AdministrationService(
    IStore store,
    IStoreMaintenance maintenance,
    ICluster cluster,
    MemberEditor editor,
    BackupLimit backups,
    RescueAudit audit,
    FactsGathering facts,
    ServerOptions options,
    BackupSchedule? schedule = null
) : Protocol.V1.Cluster.ClusterBase
{
    public override async Task<ListMembersResponse> ListMembers(ListMembersRequest request, ServerCallContext context)
    {
        var members = await TryAsync(() => ListAsync(context), "See 'concord cluster status'.").ConfigureAwait(false);
        var status = store.Status;
        var answer = new ListMembersResponse
        {
            ClusterId = status.ClusterId,
            LeaderId = status.LeaderId,
            HasEngine =
                store.View.Get(Encoding.UTF8.GetBytes(EngineRecords.StateKey)) is { } state
                && EngineRecords.DecodeState(state.ValueSpan) is { IsDone: true, Store: > 0 },
        };
        answer.Members.AddRange(members.Select(Show));
        return answer;
    }

    public override Task<ListProblemsResponse> ListProblems(ListProblemsRequest request, ServerCallContext context)
    {
        var view = store.View;
        var isRoot =
            AuthGate.Evaluate(view.Auth, context.GetHttpContext().Caller(), AccessLevel.Root) == AuthRefusal.None;
        return Task.FromResult(new ListProblemsResponse { Problems = { ClusterProblems.In(view, schedule, isRoot) } });
    }

    public override Task<GetVersionsResponse> GetVersions(GetVersionsRequest request, ServerCallContext context) =>
        Task.FromResult(Versions());

    public override async Task<ClusterFacts> GetFacts(GetFactsRequest request, ServerCallContext context)
    {
        var answer = await TryAsync(() => facts.GatherAsync(context.GetHttpContext()), "See 'concord cluster status'.")
            .ConfigureAwait(false);
        answer.Versions = Versions();
        return answer;
    }

    public override async Task<ReconfigureResponse> Reconfigure(ReconfigureRequest request, ServerCallContext context)
    {
        MemberAddition[] add =
        [
            .. request.Add.Select(one => new MemberAddition(one.PeerUrls, one.IsLearner, one.Replaces)),
        ];
        var added = await TryAsync(
                async () =>
                {
                    await store.RequireRootAsync(context).ConfigureAwait(false);
                    return await editor
                        .ReconfigureAsync(add, request.Remove, context.Context(), context.CancellationToken)
                        .ConfigureAwait(false);
                },
                "List the members before you repeat the change."
            )
            .ConfigureAwait(false);
        var answer = new ReconfigureResponse { LeaderId = store.Status.LeaderId };
        answer.Added.AddRange(added);
        answer.Members.AddRange(cluster.Members.Where(member => !request.Remove.Contains(member.Id)).Select(Show));
        return answer;
    }

    public override async Task SaveSnapshot(
        SaveSnapshotRequest request,
        IServerStreamWriter<SaveSnapshotResponse> responseStream,
        ServerCallContext context
    )
    {
        if (!request.Local)
        {
            // The read makes sure that the backup has everything that was acknowledged before the call.
            var newest = await TryAsync(
                    () => store.ReadAsync(context.CancellationToken).AsTask(),
                    "'concord snapshot save FILE --local' saves this member's data, without a majority."
                )
                .ConfigureAwait(false);
            newest.RequireRoot(context);
        }

        await backups
            .RunAsync(async isFurther =>
            {
                // Each backup encodes all users and roles at once. A single backup must always be possible.
                if (isFurther)
                {
                    GrpcCharges.Retain(context.GetHttpContext(), store.View.Auth.SizeBytes);
                }

                await audit.RecordAsync(new("backup.save", ""), context.Context());
                await SnapshotStream.SendAsync(store, maintenance, responseStream, context.CancellationToken);
            })
            .ConfigureAwait(false);
    }

    private GetVersionsResponse Versions()
    {
        // A member that defers speaks an old protocol with everybody, so it cannot tell what the others know.
        var waitsFor = store.MembersWithout(FeatureLevels.Newest);
        var answer = new GetVersionsResponse
        {
            Version = ServerVersion.Product,
            DataNeeds = FeatureLevels
                .All.Last(level => level <= FeatureLevels.Baseline || store.View.HasPermanently(level))
                .Release(),
            UpgradesTo = FeatureLevels.Newest.Release(),
            WaitsFor = { options.DefersNewFeatures && waitsFor.Count > 0 ? [options.Name] : waitsFor },
        };
        foreach (var member in cluster.Members)
        {
            var isSelf = member.Id == store.Status.MemberId;
            answer.Members.Add(
                new GetVersionsResponse.Types.Member
                {
                    Name = member.Name.Length > 0 ? member.Name : $"{member.Id:x}",
                    Version = isSelf ? ServerVersion.Product : cluster.ReleaseOf(member.Id),
                    IsReachable = isSelf || cluster.IsConnected(member.Id),
                }
            );
        }

        return answer;
    }

    private async Task<IReadOnlyList<Concord.Store.ClusterMember>> ListAsync(ServerCallContext context)
    {
        if (!ForwardedClient.IsForPage(context.GetHttpContext()))
        {
            return await editor.ListAsync(context.CancellationToken).ConfigureAwait(false);
        }

        await store.ReadForPageAsync(context.CancellationToken).ConfigureAwait(false);
        return cluster.Members;
    }

    private Protocol.V1.ClusterMember Show(Concord.Store.ClusterMember member)
    {
        var shown = new Protocol.V1.ClusterMember
        {
            Id = member.Id,
            Name = member.Name,
            IsLearner = member.IsLearner,
            BecomesVoter = member is { IsLearner: true, BecomesVoter: true },
            Replaces = member.Replaces,
            IsReachable = member.Id == store.Status.MemberId || cluster.IsConnected(member.Id),
        };
        shown.PeerUrls.AddRange(member.PeerUrls);
        shown.ClientUrls.AddRange(member.ClientUrls);
        return shown;
    }

    private static async Task<T> TryAsync<T>(Func<Task<T>> action, string afterSilence)
    {
        try
        {
            return await action().ConfigureAwait(false);
        }
        catch (MembershipException error)
        {
            throw AdministrationErrors.Of(error);
        }
        catch (StoreException error)
        {
            throw AdministrationErrors.Of(error, afterSilence);
        }
    }
}
