using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Members;

/// <summary>
/// The servers and the agents of hosts, as the answering server knows them by gossip. It also sends events to all of
/// them, and manages the keys that encrypt their packets. Servers that do not gossip answer with the code
/// <c>no_gossip</c>.
/// </summary>
public sealed class MembersClient
{
    private readonly V1.Gossip.GossipClient _gossip;

    internal MembersClient(CallInvoker invoker) => _gossip = new(invoker);

    /// <summary>All known members by name. Dead ones are listed for a day.</summary>
    public async Task<GossipGroup> ListAsync(CancellationToken cancellationToken = default)
    {
        var response = await _gossip
            .ListGossipMembersAsync(new(), cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return new(
            response.From,
            response.ClusterId,
            response.Encrypted,
            [
                .. response.Members.Select(static member => new GossipMember
                {
                    Name = member.Name,
                    Address = member.Address,
                    Status = (GossipStatus)member.Status,
                    Role = member.Role,
                    Id = member.Id,
                    ClientUrls = [.. member.ClientUrls],
                    Zone = member.Zone,
                    Version = member.Version,
                }),
            ]
        );
    }

    /// <summary>
    /// Sends an event to every server and agent, once. Use it to announce that something has changed, not for data,
    /// because events are neither stored nor ordered.
    /// </summary>
    /// <param name="name">1 to 64 bytes.</param>
    /// <param name="payload">At most 512 bytes.</param>
    public async Task SendEventAsync(
        string name,
        ReadOnlyMemory<byte> payload = default,
        CancellationToken cancellationToken = default
    ) =>
        await _gossip
            .SendEventAsync(
                new() { Name = name, Payload = ByteString.CopyFrom(payload.Span) },
                cancellationToken: cancellationToken
            )
            .ResponseAsync.ConfigureAwait(false);

    /// <summary>
    /// Returns events from now on, until the watch is cancelled or the server ends it. Events are not stored, so an
    /// event that is sent while nobody listens is lost.
    /// </summary>
    /// <param name="names">Only events with these names; empty: all.</param>
    /// <param name="begun">Called when the watch has begun. Events after that are received.</param>
    public async IAsyncEnumerable<MemberEvent> WatchEventsAsync(
        IReadOnlyCollection<string>? names = null,
        Action? begun = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        using var call = _gossip.WatchEvents(new() { Names = { names ?? [] } }, cancellationToken: cancellationToken);
        var isFirst = true;
        while (await call.ResponseStream.MoveNext(cancellationToken).ConfigureAwait(false))
        {
            if (isFirst)
            {
                isFirst = false;
                begun?.Invoke();
                continue;
            }

            var told = call.ResponseStream.Current;
            yield return new(told.Name, told.Payload.Memory, told.Origin, told.Time);
        }
    }

    public Task<IReadOnlyList<MemberKeyring>> ListKeysAsync(CancellationToken cancellationToken = default) =>
        ChangeKeysAsync(new() { Operation = V1.KeyringOperation.List }, cancellationToken);

    /// <summary>From now on, every reachable member can read what is encrypted with this key.</summary>
    /// <param name="key">16, 24 or 32 bytes.</param>
    public Task<IReadOnlyList<MemberKeyring>> AddKeyAsync(
        ReadOnlyMemory<byte> key,
        CancellationToken cancellationToken = default
    ) =>
        ChangeKeysAsync(
            new() { Operation = V1.KeyringOperation.Add, Key = ByteString.CopyFrom(key.Span) },
            cancellationToken
        );

    /// <summary>From now on, every member encrypts with this key. Refused unless all members have it.</summary>
    public Task<IReadOnlyList<MemberKeyring>> UseKeyAsync(
        string fingerprint,
        CancellationToken cancellationToken = default
    ) => ChangeKeysAsync(new() { Operation = V1.KeyringOperation.Use, Fingerprint = fingerprint }, cancellationToken);

    /// <summary>Removes the key from all members. Refused as long as a member encrypts with it.</summary>
    public Task<IReadOnlyList<MemberKeyring>> RemoveKeyAsync(
        string fingerprint,
        CancellationToken cancellationToken = default
    ) =>
        ChangeKeysAsync(new() { Operation = V1.KeyringOperation.Remove, Fingerprint = fingerprint }, cancellationToken);

    private async Task<IReadOnlyList<MemberKeyring>> ChangeKeysAsync(
        V1.ChangeKeyringRequest request,
        CancellationToken cancellationToken
    )
    {
        var response = await _gossip
            .ChangeKeyringAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return
        [
            .. response.Members.Select(static one => new MemberKeyring(one.Member, one.Error, [.. one.Fingerprints])),
        ];
    }
}
