using Concord.AccessControl;
using Concord.Admission;
using Concord.Api.Errors;
using Concord.Kernel;
using Concord.Settings;
using Concord.Store;
using DNS.Protocol;
using DNS.Protocol.ResourceRecords;

namespace Concord.Api.Compatible.Dns;

/// <summary>Checks a DNS message, asks the <see cref="ServiceZone"/>, and fits the answer to the transport.</summary>
internal sealed class DnsResponder(
    ServiceZone zone,
    LargeDatagrams large,
    IStore store,
    NewMember member,
    LeaderMonitor leader,
    AdmissionControl admission,
    CompatibleOptions options
)
{
    /// <summary>RFC 1035, section 4.2.1.</summary>
    private const int DatagramBytes = 512;

    /// <summary>With EDNS: the largest datagram that no IPv6 path has to fragment.</summary>
    private const int EdnsBytes = 1232;

    /// <summary>The most that HAProxy can offer. It never repeats a query over TCP.</summary>
    private const int OfferedBytesMax = 8192;

    /// <summary>RFC 6891, section 6.1.3: the code 16, whose upper bits begin the TTL of the OPT record.</summary>
    private static readonly TimeSpan BadVersion = TimeSpan.FromSeconds(1 << 24);

    /// <summary>Null for a message that must get no answer.</summary>
    public async Task<byte[]?> AnswerAsync(byte[] message, bool isDatagram, string client, CancellationToken stopping)
    {
        // A busy socket always has the next message at once. Its loop must not keep a thread.
        await Task.Yield();
        if (message.Length < Header.SIZE || Header.FromArray(message) is not { Response: false } header)
        {
            return null;
        }

        var reply = new Header
        {
            Id = header.Id,
            Response = true,
            OperationCode = header.OperationCode,
            RecursionDesired = header.RecursionDesired,
        };
        if (header.OperationCode != OperationCode.Query || Parse(message, header) is not var (question, edns))
        {
            reply.ResponseCode =
                header.OperationCode == OperationCode.Query ? ResponseCode.FormatError : ResponseCode.NotImplemented;
            return reply.ToArray();
        }

        if (edns is not null && (byte)((long)edns.TimeToLive.TotalSeconds >> 16) != 0)
        {
            return DnsMessage.Encode(reply, question, new(ResponseCode.NoError), Options(BadVersion), DatagramBytes);
        }

        var answer = await LookUpAsync(question, client, stopping);
        reply.AuthorativeServer = answer.Code is ResponseCode.NoError or ResponseCode.NameError;
        var own = edns is null ? null : Options(TimeSpan.Zero);
        if (!isDatagram)
        {
            return DnsMessage.Encode(reply, question, answer, own, ushort.MaxValue, isDatagram: false);
        }

        var offered = Math.Clamp((int?)edns?.Class ?? 0, DatagramBytes, OfferedBytesMax);
        var datagram = DnsMessage.Encode(reply, question, answer, own, offered);
        return datagram.Length <= EdnsBytes || large.TrySpend(client, datagram.Length)
            ? datagram
            : DnsMessage.Encode(reply, question, answer, own, EdnsBytes);
    }

    private static ResourceRecord Options(TimeSpan flags) =>
        new(new(Array.Empty<string>()), [], RecordType.OPT, (RecordClass)EdnsBytes, flags);

    /// <summary>The question, and the client's OPT record. Null for a malformed query.</summary>
    private static (Question Question, ResourceRecord? Edns)? Parse(byte[] message, Header header)
    {
        if (header is not { QuestionCount: 1, AnswerRecordCount: 0, AuthorityRecordCount: 0 })
        {
            return null;
        }

        try
        {
            var question = Question.FromArray(message, Header.SIZE, out var end);
            var extra = header.AdditionalRecordCount > 0 ? ResourceRecord.FromArray(message, end) : null;
            return question.Name.Size <= byte.MaxValue
                ? (question, extra?.Type == RecordType.OPT ? extra : null)
                : null;
        }
        catch (Exception e) when (e is ArgumentException or IndexOutOfRangeException)
        {
            // That is how the library reports a truncated message or a loop of pointers.
            return null;
        }
    }

    private async Task<DnsAnswer> LookUpAsync(Question question, string client, CancellationToken stopping)
    {
        using var request = new RequestContext(admission)
        {
            Caller = options.DnsUser.Length > 0 ? new(options.DnsUser, store.View.Auth.Revision) : null,
            Address = client,
            Cancellation = stopping,

            // A resolver gives up before a wait for a leader would end.
            IsForPage = true,
        };
        try
        {
            var answer = member.IsBehind ? new(ResponseCode.ServerFailure) : await zone.LookUpAsync(question, request);

            // A resolver caches that a name is missing. After a failure, it asks its next server.
            return answer.Code == ResponseCode.NameError && leader.IsCutOff ? new(ResponseCode.ServerFailure) : answer;
        }
        catch (Exception e) when (ApiError.In(e) is { } error)
        {
            return new(
                error.Kind is ErrorKind.Unauthenticated or ErrorKind.PermissionDenied && !leader.IsCutOff
                    ? ResponseCode.Refused
                    : ResponseCode.ServerFailure
            );
        }
    }
}
