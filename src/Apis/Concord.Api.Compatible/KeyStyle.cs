namespace Concord.Api.Compatible;

/// <summary>How a client needs the keys of a document that was made in Concord.</summary>
internal enum KeyStyle
{
    /// <summary>It parses documents itself, and looks for the keys as they were written.</summary>
    Plain,

    /// <summary>Spring's binder drops characters such as '/' from a name that is not in brackets.</summary>
    Java,

    /// <summary>Its provider makes the keys of .NET's configuration.</summary>
    DotNet,
}

internal static class KeyStyles
{
    private static readonly string[] JavaAgents =
    [
        "Java",
        "Apache-HttpClient",
        "ReactorNetty",
        "okhttp",
        "Jetty",
        "Vert.x",
    ];

    public static KeyStyle OfAgent(string agent) =>
        agent.StartsWith("Steeltoe", StringComparison.OrdinalIgnoreCase) ? KeyStyle.DotNet
        : Array.Exists(JavaAgents, one => agent.Contains(one, StringComparison.Ordinal)) ? KeyStyle.Java
        : KeyStyle.Plain;

    /// <summary>Consul.NET sends no user agent, but it is the only client that sends <c>Keep-Alive: true</c>.</summary>
    public static KeyStyle Style(this HttpContext http) =>
        http.Request.Headers.KeepAlive == "true" ? KeyStyle.DotNet : OfAgent(http.Request.Headers.UserAgent.ToString());
}
