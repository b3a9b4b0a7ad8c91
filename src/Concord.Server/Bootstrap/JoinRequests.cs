using Concord.Operations;
using Concord.Replica.Peers;
using Concord.Store;

namespace Concord.Server.Bootstrap;

/// <summary>
/// Adds the empty servers that ask for it on the peer port. Their right is the peer certificate, which
/// <c>--initial-cluster-state auto</c> requires: its holder could already act as any member.
/// </summary>
internal sealed class JoinRequests(MemberEditor editor, PeerOptions peers)
{
    /// <summary>Raft makes one change of members at a time.</summary>
    private readonly Lock _changing = new();

    /// <inheritdoc cref="PeerNetwork.Admit"/>
    public string? Admit(PeerHello hello)
    {
        if (!_changing.TryEnter())
        {
            return "another change of members is in progress";
        }

        try
        {
            // The list is read before the address is checked. So only a member from before that check can be replaced.
            var members = editor.ListAsync(CancellationToken.None).GetAwaiter().GetResult();
            if (members.Any(member => member.Id == hello.From.Value))
            {
                return null;
            }

            if (hello.PeerUrls.FirstOrDefault(url => !AnswersAt(url, hello)) is { } wrong)
            {
                return $"the server that asks does not answer at {wrong}; check its peer address and DNS";
            }

            var lost = members.FirstOrDefault(member => member.PeerUrls.Intersect(hello.PeerUrls).Any());
            var isLearner = lost is { IsLearner: true, BecomesVoter: false };
            var addition = new MemberAddition(hello.PeerUrls, isLearner, lost?.Replaces ?? 0) { Id = hello.From.Value };
            editor
                .ReconfigureAsync([addition], lost is null ? [] : [lost.Id], request: null, CancellationToken.None)
                .GetAwaiter()
                .GetResult();
            return null;
        }
        catch (Exception error) when (error is StoreException or MembershipException)
        {
            return error.Message;
        }
        finally
        {
            _changing.Exit();
        }
    }

    /// <summary>A late request, or one with another member's address, must not evict a running member.</summary>
    private bool AnswersAt(string url, PeerHello hello) =>
        Uri.TryCreate(url, UriKind.Absolute, out var address)
        && address.Port > 0
        && ClusterInfo.Ask(address, peers, CancellationToken.None).Facts is { ClusterId: 0 } facts
        && facts.Member == hello.From;
}
