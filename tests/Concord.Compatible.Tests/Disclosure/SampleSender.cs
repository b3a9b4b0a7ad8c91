using System.Text;
using Concord.Api;
using Concord.Api.Native.Rest;
using Concord.Tests.Auth;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Compatible.Disclosure;

/// <summary>Sends samples as one user, and returns each response with its headers or error details.</summary>
internal sealed class SampleSender(AdapterHost host) : IDisposable
{
    private static readonly Marshaller<byte[]> Bytes = Marshallers.Create(static one => one, static one => one);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly GrpcChannel _channel = GrpcChannel.ForAddress(host.Url("concord"));

    private JavaClient? _nacos;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Each API takes the headers that it knows.</summary>
    private Dictionary<string, string> Headers { get; } =
        new()
        {
            ["accept"] = "application/json",
            ["concord-node"] = "host",
            ["concord-application"] = WaysInData.PathValues["app"],
            ["concord-environment"] = WaysInData.PathValues["env"],
        };

    public static async Task<SampleSender> SignInAsync(AdapterHost host, Visitor visitor)
    {
        var sender = new SampleSender(host);
        if (visitor != Marks.Nobody)
        {
            var signedIn = await new Protocol.Etcd.Auth.AuthClient(host.Cluster[0]).AuthenticateAsync(
                new() { Name = visitor.Name, Password = visitor.Name }
            );
            sender.Headers["accesstoken"] = signedIn.Token;
            sender.Headers["authorization"] = $"Bearer {signedIn.Token}";
        }

        return sender;
    }

    public async Task<string> SendAsync(Sample sample) =>
        sample.Verb switch
        {
            Sample.Rpc => await CallAsync(sample),
            Sample.NacosRpc => await CallNacosAsync(sample),
            _ => await RequestAsync(sample),
        };

    public void Dispose()
    {
        _nacos?.Dispose();
        _channel.Dispose();
        _http.Dispose();
    }

    /// <summary>Connects at the first call, because the server ends a stream whose client does not sign in.</summary>
    private async Task<string> CallNacosAsync(Sample sample)
    {
        _nacos ??= await JavaClient.ConnectAsync(host);
        _nacos.Token = Headers.GetValueOrDefault("accesstoken", "");
        return (await _nacos.SendAsync(sample.Target, sample.Body ?? "{}")).Body.Json.ToStringUtf8();
    }

    /// <summary>A stream of events does not end, so only its first event is read.</summary>
    private async Task<string> RequestAsync(Sample sample)
    {
        using var request = new HttpRequestMessage(new(sample.Verb), new Uri(host.Url(sample.Api), sample.Target));
        request.Content = sample.Body is null ? null : new StringContent(sample.Body, null, "application/json");
        foreach (var (name, value) in Headers)
        {
            request.Headers.Add(name, value);
        }

        using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancellation);
        using var body = new StreamReader(await response.Content.ReadAsStreamAsync(Cancellation));
        var isStream = response.Content.Headers.ContentType?.MediaType == "text/event-stream";
        var text = new StringBuilder($"{(int)response.StatusCode} ");
        while (await body.ReadLineAsync(Cancellation) is { } line)
        {
            text.AppendLine(line);
            if (isStream && line.StartsWith("data:", StringComparison.Ordinal))
            {
                break;
            }
        }

        return $"{text}{response.Headers}";
    }

    /// <summary>In the protocol, every call is a stream. Only its first message is read.</summary>
    private async Task<string> CallAsync(Sample sample)
    {
        var method = JsonMethod.Describe(host.Server().Services.GetRequiredService<LazyRoutes>(), sample.Target);
        var request = JsonParser.Default.Parse(sample.Body ?? "{}", method.InputType);
        Metadata headers = [.. Headers.Select(static one => new Metadata.Entry(one.Key, one.Value))];
        using var call = _channel
            .CreateCallInvoker()
            .AsyncDuplexStreamingCall(
                new Method<byte[], byte[]>(
                    MethodType.DuplexStreaming,
                    method.Service.FullName,
                    method.Name,
                    Bytes,
                    Bytes
                ),
                null,
                new(headers, cancellationToken: Cancellation)
            );
        try
        {
            await call.RequestStream.WriteAsync(request.ToByteArray(), Cancellation);
            await (method.IsClientStreaming ? Task.CompletedTask : call.RequestStream.CompleteAsync());
        }
        catch (Exception error) when (error is RpcException or InvalidOperationException)
        {
            // The server has ended the call before it received the request. The response has the reason.
        }

        try
        {
            return await call.ResponseStream.MoveNext(Cancellation)
                ? $"{method.OutputType.Parser.ParseFrom(call.ResponseStream.Current)}"
                : "";
        }
        catch (RpcException error)
        {
            var details = error.Trailers.Select(static one => Encoding.UTF8.GetString(one.ValueBytes));
            return $"{error.StatusCode} {error.Status.Detail} {string.Join(' ', details)}";
        }
    }
}
