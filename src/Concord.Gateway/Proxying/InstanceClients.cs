using System.Text;
using Concord.Gateway.Admission;
using Yarp.ReverseProxy.Forwarder;

namespace Concord.Gateway.Proxying;

/// <summary>Makes the HTTP clients that call the instances.</summary>
internal sealed class InstanceClients(InstanceSockets instances) : ForwarderHttpClientFactory
{
    /// <summary>
    /// Within a data centre, connecting takes milliseconds; the system repeats a lost packet after one second. With the
    /// proxy's default of 15 s, every request to a vanished machine would wait that long.
    /// </summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    protected override void ConfigureHandler(ForwarderHttpClientContext context, SocketsHttpHandler handler)
    {
        base.ConfigureHandler(context, handler);
        handler.ConnectTimeout = ConnectTimeout;
        instances.Serve(handler);
        // Cookies and file names are not always ASCII. Both directions keep every byte.
        handler.RequestHeaderEncodingSelector = static (_, _) => HeaderEncoding.Instance;
        handler.ResponseHeaderEncodingSelector = static (_, _) => Encoding.Latin1;
    }

    protected override HttpMessageHandler WrapHandler(ForwarderHttpClientContext context, HttpMessageHandler handler) =>
        new CutBodies(handler);
}
