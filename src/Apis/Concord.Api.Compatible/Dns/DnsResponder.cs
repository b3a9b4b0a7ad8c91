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
    IStore store,
    NewMember member,
    AdmissionControl admission,
    CompatibleOptions options
)
{
    /// <summary>RFC 1035, section 4.2.1.</summary>
    private const int DatagramBytes = 512;

    /// <summary>With EDNS: the largest datagram that no IPv6 path has to fragment.</summary>
    private const int EdnsBytes = 1232;

    /// <summary>Null for a message that must get no answer.</summary>
    public async Task<byte[]?> AnswerAsync(byte[] message, bool isDatagram, string client, CancellationToken stopping)
    {
        // A busy socket always has the next message at once. Its loop must not keep a thread.
        await Task.Yield();
        if (message.Length < Header.SIZE || Header.FromArray(message) is not { Response: false } header)
        {
            return null;
        }

        var response = new Response(
            new Header
            {
                Id = header.Id,
                Response = true,
                OperationCode = header.OperationCode,
                RecursionDesired = header.RecursionDesired,
            },
            [],
            [],
            [],
            []
        );
        if (header.OperationCode != OperationCode.Query || Parse(message, header) is not var (question, edns))
        {
            response.ResponseCode =
                header.OperationCode == OperationCode.Query ? ResponseCode.FormatError : ResponseCode.NotImplemented;
            return response.ToArray();
        }

        response.Questions.Add(question);
        if (edns is not null)
        {
            var root = new Domain(Array.Empty<string>());
            response.AdditionalRecords.Add(new ResourceRecord(root, [], RecordType.OPT, (RecordClass)EdnsBytes));
        }

        var answer = await LookUpAsync(question, client, stopping);
        response.ResponseCode = answer.Code;
        response.AuthorativeServer = answer.Code is ResponseCode.NoError or ResponseCode.NameError;
        var left = (isDatagram ? Math.Clamp(edns ?? 0, DatagramBytes, EdnsBytes) : ushort.MaxValue) - response.Size;
        response.Truncated = !TryAdd(response.AnswerRecords, answer.Records) && isDatagram;
        TryAdd(response.AuthorityRecords, answer.Authority);
        TryAdd(response.AdditionalRecords, answer.Additional);
        return response.ToArray();

        bool TryAdd(IList<IResourceRecord> section, IEnumerable<IResourceRecord> records)
        {
            foreach (var record in records.TakeWhile(one => (left -= one.Size) >= 0))
            {
                section.Add(record);
            }

            return left >= 0;
        }
    }

    /// <summary>The question, and the datagram size that the client announces. Null for a malformed query.</summary>
    private static (Question Question, int? Edns)? Parse(byte[] message, Header header)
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
                ? (question, extra?.Type == RecordType.OPT ? (int)extra.Class : null)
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
            return member.IsBehind ? new(ResponseCode.ServerFailure) : await zone.LookUpAsync(question, request);
        }
        catch (Exception e) when (ApiError.In(e) is { } error)
        {
            return new(
                error.Kind is ErrorKind.Unauthenticated or ErrorKind.PermissionDenied
                    ? ResponseCode.Refused
                    : ResponseCode.ServerFailure
            );
        }
    }
}
