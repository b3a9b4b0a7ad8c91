using System.Text;
using Concord.Admission;
using Concord.Http.Tls;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;

namespace Concord.Http.InProcess;

/// <summary>
/// The client of a request: its address, and the name in its certificate. Calls within the process are made on behalf
/// of a client and name it in headers. These headers are trusted only on in-process connections, which nobody else can
/// open.
/// </summary>
public static class ForwardedClient
{
    /// <summary>Clients may not send headers with this prefix.</summary>
    public const string HeaderPrefix = "concord-client-";

    private const string AddressHeader = HeaderPrefix + "address";
    private const string NameHeader = HeaderPrefix + "name-bin";
    private const string SessionHeader = HeaderPrefix + "session";
    private const string WholeHeader = HeaderPrefix + "whole";
    private const string PageHeader = HeaderPrefix + "page";

    /// <summary>Adds the headers that name the client of a forwarded call.</summary>
    public static void Add(Metadata metadata, HttpContext http)
    {
        metadata.Add(AddressHeader, AddressOf(http));
        if (CommonNameOf(http) is { Length: > 0 } name)
        {
            metadata.Add(NameHeader, Encoding.UTF8.GetBytes(name));
        }
    }

    /// <summary>The client has signed in to the web console, and this is its session.</summary>
    public static void AddSession(Metadata metadata, string session) => metadata.Add(SessionHeader, session);

    /// <summary>Empty for all calls that are not made for the web console.</summary>
    public static string SessionOf(HttpContext http) =>
        IsWithin(http) ? http.Request.Headers[SessionHeader].ToString() : "";

    /// <summary>
    /// Somebody waits for a page of the web console. Without a leader, reads are answered at once from what this server
    /// has; writes still need a leader.
    /// </summary>
    public static void AddForPage(Metadata metadata) => metadata.Add(PageHeader, "1");

    /// <summary>See <see cref="AddForPage"/>.</summary>
    public static bool IsForPage(HttpContext http) => http.Request.Headers.ContainsKey(PageHeader) && IsWithin(http);

    /// <summary>The request is one message, which is here already and follows at once.</summary>
    public static void AddWhole(Metadata metadata) => metadata.Add(WholeHeader, "1");

    /// <summary>
    /// Reads the request of a refused call, if the request ends soon. An earlier answer would abort the request, and
    /// the caller might see only the abort.
    /// </summary>
    public static Task PassOverAsync(HttpContext http) =>
        IsWithin(http) && http.Request.Headers.ContainsKey(WholeHeader)
            ? http.Request.Body.CopyToAsync(Stream.Null, http.RequestAborted)
            : Task.CompletedTask;

    /// <summary>
    /// The part of the client's address that identifies the client. The same client gets the same text on every
    /// connection.
    /// </summary>
    public static string AddressOf(HttpContext http)
    {
        if (IsWithin(http))
        {
            return http.Request.Headers[AddressHeader].ToString();
        }

        return ClientAddress.Of(http.Connection.RemoteIpAddress);
    }

    /// <summary>
    /// The common name in the client's certificate, which the connection has checked; empty if there is none.
    /// </summary>
    public static string CommonNameOf(HttpContext http)
    {
        if (!IsWithin(http))
        {
            return http.Connection.ClientCertificate is { } certificate ? certificate.CommonName() : "";
        }

        // Add wrote this header, so it is well-formed.
        return http.Request.Headers[NameHeader].ToString() is { Length: > 0 } text
            ? Encoding.UTF8.GetString(Convert.FromBase64String(Padded(text)))
            : "";
    }

    public static bool IsWithin(HttpContext http) =>
        http.Features.Get<IConnectionEndPointFeature>()?.LocalEndPoint is InProcessEndPoint;

    /// <summary>gRPC sends binary values as base64 without padding.</summary>
    private static string Padded(string base64) => base64.PadRight((base64.Length + 3) / 4 * 4, '=');
}
