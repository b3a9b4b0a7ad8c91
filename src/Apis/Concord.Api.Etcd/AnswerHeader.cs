using System.Buffers;
using Concord.Http.Grpc;
using Concord.Protocol.Etcd;
using static Concord.Api.Etcd.ProtoPairs;

namespace Concord.Api.Etcd;

/// <summary>
/// A <see cref="ResponseHeader"/> without an object. It is written as the first field of an answer. The answer to a
/// usual put has no other field.
/// </summary>
internal readonly record struct AnswerHeader(ulong ClusterId, ulong MemberId, long Revision, long Term)
    : IAnswerWriter<AnswerHeader, AnswerHeader>
{
    private const byte HeaderTag = 1 << 3 | 2;
    private const byte ClusterTag = 1 << 3;
    private const byte MemberTag = 2 << 3;
    private const byte RevisionTag = 3 << 3;
    private const byte TermTag = 4 << 3;

    /// <summary>The length of four numbers always fits in one byte.</summary>
    private const int TagAndLengthBytes = 2;

    public static AnswerHeader Of(ResponseHeader header) =>
        new(header.ClusterId, header.MemberId, header.Revision, (long)header.RaftTerm);

    public static long Size(AnswerHeader answer) =>
        TagAndLengthBytes
        + NumberSize((long)answer.ClusterId)
        + NumberSize((long)answer.MemberId)
        + NumberSize(answer.Revision)
        + NumberSize(answer.Term);

    public static void Write(AnswerHeader answer, int size, IBufferWriter<byte> output)
    {
        var span = output.GetSpan(size);
        var at = WriteLength(span, 0, HeaderTag, size - TagAndLengthBytes);
        at = WriteNumber(span, at, ClusterTag, (long)answer.ClusterId);
        at = WriteNumber(span, at, MemberTag, (long)answer.MemberId);
        at = WriteNumber(span, at, RevisionTag, answer.Revision);
        output.Advance(WriteNumber(span, at, TermTag, answer.Term));
    }
}
