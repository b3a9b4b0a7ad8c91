using System.Net;
using System.Net.Sockets;
using Concord.Gossip;
using Concord.Members.Wire;
using Concord.Protocol;

namespace Concord.Members;

/// <summary>
/// The address of another member, with which this one begins. The host is an IP address or a name. Names are resolved
/// each time.
/// </summary>
public readonly record struct GossipSeed(string Host, int Port)
{
    /// <summary>The usual port for gossip.</summary>
    public const int DefaultPort = 7946;

    /// <summary>Returns null if the text is not an address.</summary>
    /// <param name="text">HOST, HOST:PORT or [IPV6]:PORT.</param>
    public static GossipSeed? Parse(string text) =>
        Uri.TryCreate($"gossip://{text}", UriKind.Absolute, out var url)
        && url.Host.Length > 0
        && url.UserInfo.Length == 0
        && url.PathAndQuery is "" or "/"
            ? new(url.DnsSafeHost, url.Port < 0 ? DefaultPort : url.Port)
            : null;

    /// <exception cref="SocketException">The name cannot be resolved.</exception>
    public async Task<IReadOnlyList<GossipAddress>> ResolveAsync(CancellationToken cancellation)
    {
        int port = Port;
        var addresses = IPAddress.TryParse(Host, out var address)
            ? [address]
            : await Dns.GetHostAddressesAsync(Host, cancellation).ConfigureAwait(false);
        return [.. addresses.Select(one => Addresses.From(one, port)).OfType<GossipAddress>()];
    }

    public override string ToString() =>
        Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}

/// <summary>
/// Keeps a member connected with its seeds. It joins every seed that it does not know as living, until the seed
/// answers. It does so even if it knows other members. Otherwise two groups that started separately would never find
/// each other.
/// </summary>
/// <param name="seeds">Returns the present seeds. It is called each time, because the list can change.</param>
public sealed class SeedJoiner(
    GossipMember member,
    Func<CancellationToken, Task<IReadOnlyList<GossipAddress>>> seeds,
    TimeProvider time
)
{
    /// <summary>
    /// The waits between attempts. The first failures are normal when a group starts; later ones mean an outage.
    /// </summary>
    private static readonly TimeSpan FirstWait = TimeSpan.FromMilliseconds(250),
        LongestWait = TimeSpan.FromSeconds(30),
        Look = TimeSpan.FromSeconds(5);

    private bool _isTold;

    /// <summary>Runs until it is cancelled or the member ends.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var wait = FirstWait;
        while (!cancellation.IsCancellationRequested && !member.Ended.IsCompleted)
        {
            var outcome = await TryAsync(cancellation).ConfigureAwait(false);
            wait = outcome == Outcome.Failed ? RetryDelay.Next(wait, LongestWait) : FirstWait;

            // The caller replaces a member that has ended, and its host looks dead until then.
            await member
                .Ended.WaitAsync(outcome == Outcome.Together ? Look : wait, time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<Outcome> TryAsync(CancellationToken cancellation)
    {
        try
        {
            var known = member
                .Members.Where(static one => one.Status is MemberStatus.Alive or MemberStatus.Suspect)
                .Select(static one => one.Info.Address)
                .ToHashSet(MemberAddresses.Comparer);
            GossipAddress[] missing =
            [
                .. (await seeds(cancellation).ConfigureAwait(false)).Where(seed => !known.Contains(seed)),
            ];
            if (missing.Length == 0)
            {
                return known.Count > 1 ? Outcome.Together : Outcome.NobodyToAsk;
            }

            if (await member.JoinAsync(missing, cancellation).ConfigureAwait(false) > 0)
            {
                _isTold = false;
                return Outcome.Together;
            }

            if (!_isTold)
            {
                member.NobodyAnswered(missing);
                _isTold = true;
            }

            return Outcome.Failed;
        }
        catch (Exception e) when (e is GossipBusyException or OperationCanceledException or SocketException)
        {
            return Outcome.Failed;
        }
    }

    private enum Outcome
    {
        Together,
        NobodyToAsk,
        Failed,
    }
}
