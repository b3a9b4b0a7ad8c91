using Concord.Admission;
using Concord.Http.InProcess;
using Concord.Settings;
using Grpc.Core;
using Grpc.Net.Client;

namespace Concord.Api.Etcd.Json;

/// <summary>The connection from the JSON gateway to the API of the same server.</summary>
public sealed class GatewayChannel : IDisposable
{
    /// <summary>
    /// An answer in one part is in memory several times while it is converted to JSON. Ranges and watches come in many
    /// parts, and the answers of all other methods are far smaller than this.
    /// </summary>
    internal const int AnswerBytesMax = 16 << 20;

    /// <summary>.NET begins up to this many calls on a new connection before it has read the server's limit.</summary>
    private const int AssumedStreams = 100;

    private readonly GrpcChannel _channel;

    public GatewayChannel(AdmissionControl admission, InProcessListener listener, ServerOptions options)
    {
        LargeTexts = admission.Scheduler(WorkClass.LargeJson);
        RequestBytesMax = options.MessageBytesMax;
        _channel = Open(
            options.MaxConcurrentStreams < AssumedStreams ? new ConnectionPerCall(listener) : CreateHandler(listener)
        );
    }

    /// <summary>
    /// The limit of the API. A larger request is refused before it is sent. Otherwise the API would close the call in
    /// the middle of it, and the reason would be lost.
    /// </summary>
    public int RequestBytesMax { get; }

    /// <summary>
    /// A large value is in memory several times while it is converted to text. Client addresses take turns, because
    /// one of them may have many calls that it does not read.
    /// </summary>
    public FairScheduler LargeTexts { get; }

    public CallInvoker Invoker => field ??= _channel.CreateCallInvoker();

    public void Dispose() => _channel.Dispose();

    internal static SocketsHttpHandler CreateHandler(InProcessListener listener) =>
        new()
        {
            ConnectCallback = (_, _) => new(listener.Connect()),
            EnableMultipleHttp2Connections = true,
            // Otherwise no call would succeed on a host that sets HTTP_PROXY.
            UseProxy = false,
        };

    private static GrpcChannel Open(HttpMessageHandler handler) =>
        GrpcChannel.ForAddress(
            InProcessEndPoint.Address,
            new()
            {
                HttpHandler = handler,
                DisposeHttpClient = true,

                MaxReceiveMessageSize = AnswerBytesMax,

                // The API itself checks what clients send.
                MaxSendMessageSize = null,
            }
        );

    /// <summary>The web server has one limit for all addresses, and a refused stream cannot be sent again.</summary>
    private sealed class ConnectionPerCall(InProcessListener listener) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            // A disposed handler closes its connection only when the call has ended.
            using var own = new HttpMessageInvoker(CreateHandler(listener));
            return await own.SendAsync(request, cancellationToken).ConfigureAwait(false);
        }
    }
}
