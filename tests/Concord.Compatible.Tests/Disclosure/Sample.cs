namespace Concord.Tests.Compatible.Disclosure;

/// <summary>One request.</summary>
/// <param name="Api">The name of a listener, or "concord" for the client port.</param>
/// <param name="Verb">An HTTP method, <see cref="Rpc"/> or <see cref="NacosRpc"/>.</param>
/// <param name="Target">A path with its query, a key of the method table, or the type of a Nacos request.</param>
internal sealed record Sample(string Api, string Verb, string Target, string? Body)
{
    public const string Rpc = "RPC";
    public const string NacosRpc = "CALL";

    /// <summary>The response has no stored data even for root, or root must not send the request.</summary>
    public bool IsBlank { get; init; }

    /// <summary>The HTTP method and the path by which the server finds the endpoint.</summary>
    public (string Method, string Path) Route =>
        Verb switch
        {
            Rpc => ("POST", $"/concord.v1.{Target}"),
            NacosRpc => ("POST", "/Request/request"),
            _ => (Verb, Target.Split('?')[0]),
        };

    /// <summary>Reads lines of the form <c>[-] VERB TARGET [BODY]</c>. The dash sets <see cref="IsBlank"/>.</summary>
    public static IEnumerable<Sample> Parse(string api, string lines) =>
        from line in lines.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        let words = line.TrimStart('-', ' ').Split(' ', 3)
        select new Sample(api, words[0], words[1], words.ElementAtOrDefault(2)) { IsBlank = line[0] == '-' };

    public override string ToString() => $"{Api}: {Verb} {Target} {Body}".TrimEnd();
}
