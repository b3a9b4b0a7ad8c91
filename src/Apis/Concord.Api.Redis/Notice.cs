using Concord.Resp;

namespace Concord.Api.Redis;

/// <summary>A message that the server pushes to a client.</summary>
internal abstract record Notice
{
    /// <summary>An object and its place in a list.</summary>
    private const int ObjectBytes = 64;

    private Notice() { }

    /// <summary>Its memory while it waits, roughly. Patterns and keys are shared with others.</summary>
    public long Bytes =>
        this switch
        {
            PatternMessage message => ObjectBytes + message.Channel.Length,
            Invalidation { Keys: { } keys } => ObjectBytes + keys.Sum(static key => (long)ObjectBytes + key.Length),
            _ => ObjectBytes,
        };

    public abstract void Write(ReplyWriter reply);

    public sealed record Message(byte[] Channel, byte[] Payload) : Notice
    {
        public override void Write(ReplyWriter reply)
        {
            reply.Push(3);
            reply.Bulk("message"u8);
            reply.Bulk(Channel);
            reply.Bulk(Payload);
        }
    }

    public sealed record PatternMessage(byte[] Pattern, byte[] Channel, byte[] Payload) : Notice
    {
        public override void Write(ReplyWriter reply)
        {
            reply.Push(4);
            reply.Bulk("pmessage"u8);
            reply.Bulk(Pattern);
            reply.Bulk(Channel);
            reply.Bulk(Payload);
        }
    }

    /// <param name="Keys">The client's copies of these keys are outdated. Null means all its copies.</param>
    public sealed record Invalidation(IReadOnlyCollection<byte[]>? Keys) : Notice
    {
        public override void Write(ReplyWriter reply)
        {
            if (reply.IsVersion3)
            {
                reply.Push(2);
                reply.Bulk("invalidate"u8);
            }
            else
            {
                reply.Push(3);
                reply.Bulk("message"u8);
                reply.Bulk("__redis__:invalidate"u8);
            }

            if (Keys is null)
            {
                reply.Null();
                return;
            }

            reply.Array(Keys.Count);
            foreach (var key in Keys)
            {
                reply.Bulk(key);
            }
        }
    }

    /// <summary>
    /// Invalidations are not sent any more, because the connection for these messages has ended.
    /// </summary>
    public sealed record ListenerLost(long Id) : Notice
    {
        public override void Write(ReplyWriter reply)
        {
            if (reply.IsVersion3)
            {
                reply.Push(2);
                reply.Bulk("tracking-redir-broken"u8);
                reply.Integer(Id);
            }
        }
    }
}
