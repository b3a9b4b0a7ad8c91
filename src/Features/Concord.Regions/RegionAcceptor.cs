using System.Buffers.Binary;
using Concord.Mvcc;
using Concord.Paxos;
using Concord.Protocol.V1;

namespace Concord.Regions;

/// <summary>The regions are being changed, or this server has an old list of them.</summary>
public sealed class RegionsChangedException()
    : Exception("The regions are being changed, and nothing was written. Try again in a few seconds.");

/// <summary>
/// A region as an acceptor of CASPaxos. Its state is in two keys of its cluster, and each request is one transaction.
/// So a region never forgets what it has promised. Ballots are stored so that their bytes sort like the ballots.
/// </summary>
public static class RegionAcceptor
{
    /// <summary>
    /// Values that were copied from the list before have this ballot. It is the lowest, so each attempt wins. Two
    /// regions may have different copies with this ballot, so it never means that a majority has accepted one value.
    /// </summary>
    public static readonly Ballot Copied = new(0, 1);

    private static readonly byte[] Nothing = [];

    /// <param name="list">The number of the list of regions.</param>
    /// <exception cref="RegionException">There is no answer, or it comes from a cluster that is not the
    /// region.</exception>
    /// <exception cref="RegionsChangedException">The region has another list.</exception>
    public static async Task<AcceptorAnswer> AskAsync(
        Region region,
        IRegionStore store,
        string key,
        ProposerRequest request,
        long list,
        CancellationToken cancellation
    )
    {
        var number = new RegionEpoch(list, region.Id, IsStopped: false).Encode();
        var (promised, accepted) = (RegionKeys.Promised(list) + key, RegionKeys.Accepted(list) + key);
        var ballot = Bytes(request.Ballot);
        var accept = request as ProposerRequest.Accept;
        var step = new RegionStep(
            [
                new(RegionKeys.Number, ComparisonResult.Equal, number),
                // An acceptor may accept the ballot that it has promised, but it promises only higher ones.
                new(promised, ComparisonResult.Less, accept is null ? ballot : Bytes(Next(request.Ballot))),
                new(accepted, ComparisonResult.Less, ballot),
            ],
            [RegionKeys.Number, promised, accepted],
            accept is null
                ? [(promised, ballot)]
                : [(accepted, Encode(accept.Ballot, accept.Value)), (promised, Bytes(accept.Next))]
        );
        while (true)
        {
            var result = await store.RunAsync(step, cancellation).ConfigureAwait(false);
            RequireNumber(region, number, result.Values[0]);
            if (result.Values[1] is not { } lastPromised || result.Values[2] is not { } lastAccepted)
            {
                // A condition on a missing key is never true.
                var missing = new[] { promised, accepted }
                    .Where((_, index) => result.Values[index + 1] is null)
                    .ToList();
                await store
                    .RunAsync(
                        new(
                            [
                                new(RegionKeys.Number, ComparisonResult.Equal, number),
                                .. missing.Select(static one => new RegionCondition(one, ComparisonResult.Equal, null)),
                            ],
                            [],
                            [.. missing.Select(static one => (one, Nothing))]
                        ),
                        cancellation
                    )
                    .ConfigureAwait(false);
                continue;
            }

            var (source, value) = Decode(lastAccepted);
            if (result.Succeeded)
            {
                return accept is null
                    ? new AcceptorAnswer.Promised(request.Ballot, source, value)
                    : new AcceptorAnswer.Accepted(request.Ballot);
            }

            // After a lost answer, the request comes again.
            var promise = lastPromised.Length == 0 ? Ballot.None : Ballot.Read(lastPromised);
            return accept is not null && source == request.Ballot
                ? new AcceptorAnswer.Accepted(request.Ballot)
                : new AcceptorAnswer.Refused(request.Ballot, promise > source ? promise : source);
        }
    }

    /// <summary>Whether the region has got any request for this name. The question stores nothing.</summary>
    /// <inheritdoc cref="AskAsync"/>
    public static async Task<bool> IsUsedAsync(
        Region region,
        IRegionStore store,
        string key,
        long list,
        CancellationToken cancellation
    )
    {
        var result = await store
            .RunAsync(new([], [RegionKeys.Number, RegionKeys.Promised(list) + key], []), cancellation)
            .ConfigureAwait(false);
        RequireNumber(region, new RegionEpoch(list, region.Id, IsStopped: false).Encode(), result.Values[0]);
        return result.Values[1] is not null;
    }

    /// <summary>What an acceptor has accepted: the ballot, the version and the value.</summary>
    public static (Ballot Ballot, RegisterValue Value) Decode(byte[] stored) =>
        stored.Length < Ballot.Bytes + sizeof(long)
            ? (Ballot.None, default)
            : (
                Ballot.Read(stored.AsSpan(0, Ballot.Bytes)),
                new(
                    BinaryPrimitives.ReadInt64BigEndian(stored.AsSpan(Ballot.Bytes)),
                    stored.AsMemory(Ballot.Bytes + sizeof(long))
                )
            );

    public static byte[] Encode(Ballot ballot, RegisterValue value)
    {
        var stored = new byte[Ballot.Bytes + sizeof(long) + value.Data.Length];
        ballot.Write(stored);
        BinaryPrimitives.WriteInt64BigEndian(stored.AsSpan(Ballot.Bytes), value.Version);
        value.Data.CopyTo(stored.AsMemory(Ballot.Bytes + sizeof(long)));
        return stored;
    }

    private static void RequireNumber(Region region, byte[] expected, byte[]? found)
    {
        if (!expected.AsSpan().SequenceEqual(found))
        {
            throw RegionEpoch.Parse(found).Region == region.Id
                ? new RegionsChangedException()
                : RegionMover.WrongCluster(region);
        }
    }

    private static byte[] Bytes(Ballot ballot)
    {
        var bytes = new byte[Ballot.Bytes];
        ballot.Write(bytes);
        return bytes;
    }

    private static Ballot Next(Ballot ballot) =>
        ballot.Proposer == ulong.MaxValue ? new(ballot.Counter + 1, 0) : ballot with { Proposer = ballot.Proposer + 1 };
}
