using System.Collections;
using Concord.Resp;

namespace Concord.Api.Redis;

/// <summary>The commands that read the settings of one view.</summary>
internal static class HashCommands
{
    /// <summary>
    /// A search may compare each byte of its pattern with each byte of the hash. Beyond this, it takes a place.
    /// </summary>
    private const long FewMatchSteps = 1_000_000;

    public static IReadOnlyList<RedisCommand> All { get; } =
    [
        // Each command has a name, an arity and a handler.
        new("hgetall", 2, static (session, arguments, reply) =>
        {
            if (!session.TryRead(arguments, reply, out var hash))
            {
                return default;
            }

            reply.Map(hash?.Count ?? 0);
            return session.WriteAsync(reply, hash?.Pairs ?? default);
        }),
        new("hget", 3, static (session, arguments, reply) =>
        {
            if (!session.TryRead(arguments, reply, out var hash, hasFields: true))
            {
                return default;
            }

            var value = Value(hash, arguments[2]);
            if (value.IsEmpty)
            {
                reply.Null();
                return default;
            }

            return session.WriteAsync(reply, value);
        }),
        new("hmget", -3, static (session, arguments, reply) =>
        {
            if (!session.TryRead(arguments, reply, out var hash, hasFields: true))
            {
                return default;
            }

            var values = new ReadOnlyMemory<byte>[arguments.Count - 2];
            for (var i = 0; i < values.Length; i++)
            {
                values[i] = Value(hash, arguments[i + 2]);
            }

            reply.Array(values.Length);
            return session.WriteAsync(reply, values);
        }),
        new("hkeys", 2, static (session, arguments, reply) =>
            List(session, arguments, reply, static (hash, i) => hash.EncodedField(i))
        ),
        new("hvals", 2, static (session, arguments, reply) =>
            List(session, arguments, reply, static (hash, i) => hash.EncodedValue(i))
        ),
        new("hlen", 2, static (session, arguments, reply) =>
        {
            if (session.TryFind(arguments[1], reply, out var hash))
            {
                reply.Integer(hash?.Count ?? 0);
            }

            return default;
        }),
        new("hexists", 3, static (session, arguments, reply) =>
        {
            if (session.TryFind(arguments[1], reply, out var hash))
            {
                reply.Integer(hash?.IndexOf(arguments[2]) >= 0 ? 1 : 0);
            }

            return default;
        }),
        new("hstrlen", 3, static (session, arguments, reply) =>
        {
            if (session.TryFind(arguments[1], reply, out var hash))
            {
                reply.Integer(hash?.IndexOf(arguments[2]) is >= 0 and var index ? hash.ValueBytes(index) : 0);
            }

            return default;
        }),
        new("hscan", -3, Scan),
    ];

    /// <summary>The encoded value of a field. Empty if there is none.</summary>
    private static ReadOnlyMemory<byte> Value(EncodedHash? hash, ReadOnlySpan<byte> field) =>
        hash?.IndexOf(field) is >= 0 and var index ? hash.EncodedValue(index) : default;

    private static ValueTask List(
        RedisSession session,
        Arguments arguments,
        ReplyWriter reply,
        Func<EncodedHash, int, ReadOnlyMemory<byte>> part
    )
    {
        if (!session.TryRead(arguments, reply, out var hash))
        {
            return default;
        }

        reply.Array(hash?.Count ?? 0);
        return hash is null
            ? default
            : session.WriteAsync(reply, Enumerable.Range(0, hash.Count).Select(index => part(hash, index)));
    }

    /// <summary>
    /// One answer has everything, as with small hashes in Redis. Its cursor is 0, and a client that sends another
    /// cursor has already received everything.
    /// </summary>
    private static ValueTask Scan(RedisSession session, Arguments arguments, ReplyWriter reply)
    {
        if (ScanOptions.Read(arguments, 2, takesType: false, out var problem) is not { } options)
        {
            reply.Error(problem);
            return default;
        }

        if (!session.TryRead(arguments, reply, out var hash))
        {
            return default;
        }

        if ((long)(hash?.Bytes ?? 0) * (options.Pattern?.Length ?? 0) > FewMatchSteps && !session.TryUsePermit())
        {
            return default;
        }

        // This stays in memory while the client reads, so it has only a bit for each field.
        var matches = new BitArray(options.IsFirst ? hash?.Count ?? 0 : 0);
        for (var i = 0; i < matches.Length; i++)
        {
            matches[i] = options.Matches(hash!.FieldAt(i), session.Deadline);
        }

        var found = Enumerable.Range(0, matches.Length).Where(matches.Get);
        ScanOptions.WriteEnd(reply, (options.HasValues ? 2 : 1) * found.Count());
        return session.WriteAsync(
            reply,
            found.Select(index => options.HasValues ? hash!.EncodedPair(index) : hash!.EncodedField(index))
        );
    }
}
