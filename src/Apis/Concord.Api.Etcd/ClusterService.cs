using Concord.Api.Errors;
using Concord.Http;
using Concord.Operations;
using Concord.Protocol.Etcd;
using Concord.Store;
using Grpc.Core;

namespace Concord.Api.Etcd;

/// <summary>
/// The Cluster service of etcd, which lists and changes the members. Every member accepts these calls. Unlike in etcd,
/// a new voter gets its vote automatically when it has caught up. So a new member never raises the majority before it
/// can be part of it.
/// </summary>
internal sealed class ClusterService(EtcdStore store, ICluster cluster, MemberEditor editor)
    : Protocol.Etcd.Cluster.ClusterBase
{
    public override async Task<MemberListResponse> MemberList(MemberListRequest request, ServerCallContext context)
    {
        store.CheckLeader(context);
        if (request.Linearizable)
        {
            await TryAsync(() => editor.ListAsync(context.CancellationToken)).ConfigureAwait(false);
        }

        var answer = new MemberListResponse { Header = store.Header(0) };
        answer.Members.AddRange(List());
        return answer;
    }

    public override async Task<MemberAddResponse> MemberAdd(MemberAddRequest request, ServerCallContext context)
    {
        await BeginChangeAsync(context).ConfigureAwait(false);
        var added = await TryAsync(() =>
                editor.ReconfigureAsync(
                    [new MemberAddition(request.PeerURLs, request.IsLearner)],
                    [],
                    context.Context(),
                    context.CancellationToken
                )
            )
            .ConfigureAwait(false);
        var answer = new MemberAddResponse { Header = store.Header(0) };
        answer.Members.AddRange(List());

        // Null if somebody has removed it in the meantime. The answer then has the member as it was added.
        answer.Member = answer.Members.FirstOrDefault(member => member.ID == added[0])
            ?? new Member
            {
                ID = added[0],
                PeerURLs = { request.PeerURLs },
                IsLearner = request.IsLearner,
            };
        return answer;
    }

    public override async Task<MemberRemoveResponse> MemberRemove(
        MemberRemoveRequest request,
        ServerCallContext context
    )
    {
        await BeginChangeAsync(context).ConfigureAwait(false);
        await TryAsync(() => editor.ReconfigureAsync([], [request.ID], context.Context(), context.CancellationToken))
            .ConfigureAwait(false);
        var answer = new MemberRemoveResponse { Header = store.Header(0) };
        answer.Members.AddRange(List().Where(member => member.ID != request.ID));
        return answer;
    }

    public override async Task<MemberUpdateResponse> MemberUpdate(
        MemberUpdateRequest request,
        ServerCallContext context
    )
    {
        await BeginChangeAsync(context).ConfigureAwait(false);
        await TryAsync(() =>
                editor.UpdateAsync(request.ID, request.PeerURLs, context.Context(), context.CancellationToken)
            )
            .ConfigureAwait(false);
        var answer = new MemberUpdateResponse { Header = store.Header(0) };
        answer.Members.AddRange(List());
        return answer;
    }

    public override async Task<MemberPromoteResponse> MemberPromote(
        MemberPromoteRequest request,
        ServerCallContext context
    )
    {
        await BeginChangeAsync(context).ConfigureAwait(false);
        await TryAsync(() => editor.PromoteAsync(request.ID, context.Context(), context.CancellationToken))
            .ConfigureAwait(false);
        var answer = new MemberPromoteResponse { Header = store.Header(0) };
        answer.Members.AddRange(List());
        return answer;
    }

    private async Task BeginChangeAsync(ServerCallContext context)
    {
        store.CheckLeader(context);
        await TryAsync(() => store.Raw.RequireRootAsync(context)).ConfigureAwait(false);
    }

    private IEnumerable<Member> List() =>
        cluster.Members.Select(member =>
        {
            var listed = new Member
            {
                ID = member.Id,
                Name = member.Name,
                IsLearner = member is { IsLearner: true, BecomesVoter: false },
            };
            listed.PeerURLs.AddRange(member.PeerUrls);
            listed.ClientURLs.AddRange(member.ClientUrls);
            return listed;
        });

    private static Task<bool> TryAsync(Func<Task> change) =>
        TryAsync(async () =>
        {
            await change().ConfigureAwait(false);
            return true;
        });

    private static async Task<T> TryAsync<T>(Func<Task<T>> change)
    {
        try
        {
            return await change().ConfigureAwait(false);
        }
        catch (MembershipException error)
        {
            throw ErrorOf(error);
        }
        catch (StoreException error)
        {
            throw EtcdErrors.From(error);
        }
    }

    /// <summary>The error of a change that is never possible.</summary>
    private static RpcException ErrorOf(MembershipException exception) =>
        exception.Problem switch
        {
            MembershipProblem.BadUrls => EtcdErrors.MemberBadUrls(),
            MembershipProblem.UrlTaken => EtcdErrors.PeerUrlExists(),
            MembershipProblem.NotFound => EtcdErrors.MemberNotFound(),
            MembershipProblem.NotALearner => EtcdErrors.MemberNotLearner(),
            MembershipProblem.TooManyLearners => EtcdErrors.TooManyLearners(),
            _ => EtcdErrors.InvalidChange(exception.Message),
        };
}
