using System.Globalization;
using Concord.Resp;

namespace Concord.Connectors;

/// <summary>A cluster node has not run a command, because it lacks its keys. Even a write may be repeated.</summary>
internal sealed class RedisRedirectException(string answer) : Exception(answer)
{
    /// <summary>Null while the keys are split between two nodes (TRYAGAIN).</summary>
    public (string Host, int Port)? Target { get; private init; }

    /// <summary>The target owns the slot (MOVED). Otherwise it is importing it (ASK).</summary>
    public bool IsPermanent { get; private init; }

    /// <param name="host">The host that has answered.</param>
    public static RedisRedirectException? Of(RespValue answer, string host) =>
        (answer.IsError ? answer.Text.Split(' ') : []) switch
        {
            ["TRYAGAIN", ..] => new(answer.Text),
            [("MOVED" or "ASK") and var kind, _, var node] when NodeOf(node, host) is { } target => new(answer.Text)
            {
                Target = target,
                IsPermanent = kind == "MOVED",
            },
            _ => null,
        };

    /// <summary>Redis writes IPv6 addresses without brackets, and no host if it is that of the sender.</summary>
    public static (string Host, int Port)? NodeOf(string text, string sender)
    {
        var colon = text.LastIndexOf(':');
        var host = colon > 0 ? text[..colon] : sender;
        return
            Uri.CheckHostName(host) != UriHostNameType.Unknown
            && ushort.TryParse(text.AsSpan(colon + 1), CultureInfo.InvariantCulture, out var port)
            && port > 0
            ? (host, port)
            : null;
    }
}
