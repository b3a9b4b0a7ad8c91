using Concord.Resp;

namespace Concord.Api.Redis;

/// <summary>The parts of CLIENT for client-side caching, with the texts of Redis.</summary>
internal static class TrackingCommands
{
    /// <summary>
    /// <c>CLIENT TRACKING ON|OFF [REDIRECT ID] [BCAST [PREFIX TEXT]…] [OPTIN|OPTOUT] [NOLOOP]</c>
    /// </summary>
    public static ValueTask Track(RedisSession session, Arguments arguments, ReplyWriter reply)
    {
        var problem = Read(session, arguments, out var request);
        if (problem is null && arguments.Is(2, "on"))
        {
            problem = Problem(session, request);
            if (problem is null)
            {
                session.Tracking.Begin(request);
            }
        }
        else if (problem is null && arguments.Is(2, "off"))
        {
            session.Tracking.End();
        }
        else
        {
            problem ??= "ERR syntax error";
        }

        if (problem is not null)
        {
            return ConnectionCommands.Refuse(reply, problem);
        }

        session.ListenIfNeeded();
        reply.Simple("OK"u8);
        return default;
    }

    /// <summary><c>CLIENT CACHING YES|NO</c>. It applies to the next command or transaction.</summary>
    public static ValueTask Caching(RedisSession session, Arguments arguments, ReplyWriter reply)
    {
        var tracking = session.Tracking;
        var (isYes, isNo) = (arguments.Is(2, "yes"), arguments.Is(2, "no"));
        var problem =
            !tracking.IsOn
                ? "ERR CLIENT CACHING can be called only when the client "
                    + "is in tracking mode with OPTIN or OPTOUT mode enabled"
            : isYes && !tracking.Flags.HasFlag(TrackingFlags.OptIn)
                ? "ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode."
            : isNo && !tracking.Flags.HasFlag(TrackingFlags.OptOut)
                ? "ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode."
            : !isYes && !isNo ? "ERR syntax error"
            : null;
        if (problem is not null)
        {
            return ConnectionCommands.Refuse(reply, problem);
        }

        tracking.Caching = isYes;
        reply.Simple("OK"u8);
        return default;
    }

    /// <summary><c>CLIENT GETREDIR</c>: the connection that gets the messages. -1 if nothing is tracked.</summary>
    public static long Redirection(KeyTracking tracking) => tracking.IsOn ? tracking.Redirection : -1;

    /// <summary><c>CLIENT TRACKINGINFO</c></summary>
    public static void WriteInfo(KeyTracking tracking, ReplyWriter reply)
    {
        var flags = new List<string> { tracking.IsOn ? "on" : "off" };
        AddIf(tracking.Flags.HasFlag(TrackingFlags.Broadcast), "bcast");
        AddIf(tracking.Flags.HasFlag(TrackingFlags.OptIn), "optin");
        AddIf(tracking.Caching == true, "caching-yes");
        AddIf(tracking.Flags.HasFlag(TrackingFlags.OptOut), "optout");
        AddIf(tracking.Caching == false, "caching-no");
        AddIf(tracking.Flags.HasFlag(TrackingFlags.NoLoop), "noloop");
        AddIf(tracking.HasLostListener, "broken_redirect");

        reply.Map(3);
        reply.Bulk("flags"u8);
        reply.Set(flags.Count);
        foreach (var flag in flags)
        {
            reply.Bulk(flag);
        }

        reply.Bulk("redirect"u8);
        reply.Integer(Redirection(tracking));
        reply.Bulk("prefixes"u8);
        reply.Array(tracking.Prefixes.Count);
        foreach (var prefix in tracking.Prefixes)
        {
            reply.Bulk(prefix);
        }

        void AddIf(bool isSo, string flag)
        {
            if (isSo)
            {
                flags.Add(flag);
            }
        }
    }

    /// <summary>Reads the options. Returns the reason if they are invalid, otherwise null.</summary>
    private static string? Read(RedisSession session, Arguments arguments, out TrackingRequest request)
    {
        var flags = TrackingFlags.None;
        var redirection = 0L;
        var prefixes = new List<byte[]>();
        request = new(flags, redirection, prefixes);
        for (var i = 3; i < arguments.Count; i++)
        {
            var hasValue = i + 1 < arguments.Count;
            if (arguments.Is(i, "redirect") && hasValue)
            {
                if (redirection != 0)
                {
                    return "ERR A client can only redirect to a single other client";
                }

                if (!arguments.TryNumber(++i, out redirection))
                {
                    return "ERR value is not an integer or out of range";
                }

                if (session.Peer(redirection) is null)
                {
                    return "ERR The client ID you want redirect to does not exist";
                }
            }
            else if (arguments.Is(i, "prefix") && hasValue)
            {
                prefixes.Add(arguments[++i].ToArray());
            }
            else if (FlagOf(arguments, i) is var flag and not TrackingFlags.None)
            {
                flags |= flag;
            }
            else
            {
                return "ERR syntax error";
            }
        }

        request = new(flags, redirection, prefixes);
        return null;
    }

    private static TrackingFlags FlagOf(Arguments arguments, int index) =>
        arguments.Is(index, "bcast") ? TrackingFlags.Broadcast
        : arguments.Is(index, "optin") ? TrackingFlags.OptIn
        : arguments.Is(index, "optout") ? TrackingFlags.OptOut
        : arguments.Is(index, "noloop") ? TrackingFlags.NoLoop
        : TrackingFlags.None;

    /// <summary>Why copies cannot be tracked in this way, or null.</summary>
    private static string? Problem(RedisSession session, TrackingRequest request)
    {
        const TrackingFlags Chosen = TrackingFlags.OptIn | TrackingFlags.OptOut;
        var (tracking, flags) = (session.Tracking, request.Flags);
        var isBroadcast = flags.HasFlag(TrackingFlags.Broadcast);
        return request.Prefixes.Count > 0 && !isBroadcast ? "ERR PREFIX option requires BCAST mode to be enabled"
            : tracking.IsOn && tracking.Flags.HasFlag(TrackingFlags.Broadcast) != isBroadcast
                ? "ERR You can't switch BCAST mode on/off before disabling tracking for this client, "
                    + "and then re-enabling it with a different mode."
            : isBroadcast && (flags & Chosen) != 0 ? "ERR OPTIN and OPTOUT are not compatible with BCAST"
            : (flags & Chosen) == Chosen ? "ERR You can't specify both OPTIN mode and OPTOUT mode"
            : ((flags | tracking.Flags) & Chosen) == Chosen
                ? "ERR You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, "
                    + "and then re-enabling it with a different mode."
            : PrefixProblem(tracking, request.Prefixes) is { } problem ? problem
            : !session.IsVersion3 && request.Redirection == 0
                // Redis accepts this, but the client would then keep stale settings forever.
                ? "ERR Client tracking needs version 3 of the protocol, which can report outdated copies. Send "
                    + "HELLO 3 first, or name a connection that has subscribed to __redis__:invalidate with REDIRECT."
            : null;
    }

    private static string? PrefixProblem(KeyTracking tracking, IReadOnlyList<byte[]> prefixes)
    {
        if (
            prefixes.Count + tracking.Prefixes.Count > KeyTracking.PrefixesMax
            || prefixes.Any(static prefix => prefix.Length > HashNames.BytesMax)
        )
        {
            return $"ERR at most {KeyTracking.PrefixesMax} prefixes, "
                + $"each no longer than a key ({HashNames.BytesMax} bytes); without one, all keys are tracked";
        }

        for (var i = 0; i < prefixes.Count; i++)
        {
            var one = prefixes[i];
            if (tracking.Prefixes.FirstOrDefault(other => Overlap(one, other)) is { } existing)
            {
                return $"ERR Prefix '{Text(one)}' overlaps with an existing prefix '{Text(existing)}'. "
                    + $"Prefixes for a single client must not overlap.";
            }

            if (prefixes.Skip(i + 1).FirstOrDefault(other => Overlap(one, other)) is { } provided)
            {
                return $"ERR Prefix '{Text(one)}' overlaps with another provided prefix '{Text(provided)}'. "
                    + $"Prefixes for a single client must not overlap.";
            }
        }

        return null;

        static string Text(byte[] prefix) => System.Text.Encoding.UTF8.GetString(prefix);
    }

    private static bool Overlap(byte[] one, byte[] other) =>
        one.AsSpan().StartsWith(other) || other.AsSpan().StartsWith(one);
}
