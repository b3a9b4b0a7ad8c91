using System.Net;
using System.Net.Sockets;

namespace Concord.Http.InProcess;

/// <summary>The address for connections within the process. Each server has one.</summary>
public sealed class InProcessEndPoint : EndPoint
{
    public const string Host = "in-process";

    public static readonly Uri Address = new($"http://{Host}");

    public static readonly InProcessEndPoint Instance = new();

    /// <summary>Code that measures connections reads this, for example the counters of the web server.</summary>
    public override AddressFamily AddressFamily => AddressFamily.Unspecified;

    public override string ToString() => Host;
}
