using System.Net;
using System.Reflection;
using System.Text;
using AngleSharp.Html.Dom;
using Concord.Protocol.Etcd;
using Concord.Server.WebConsole;
using Concord.Tests.Auth;
using Concord.WebConsole;
using Concord.WebConsole.Hosting;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.WebConsole;

public sealed class UncertainWriteTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_failed_read_after_a_write_without_an_answer_does_not_say_that_nothing_was_saved()
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        using var put = new StringContent("""{"key":"aw==","value":"dg=="}""", Encoding.UTF8, "application/json");
        using var saved = await http.PostAsync("/v3/kv/put", put, Cancellation);
        var console = DispatchProxy.Create<IConsoleServer, LosingServer>();
        ((LosingServer)console).Inner = server.Server.Services.ConsoleServer();
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddRoutingCore();
        await using var app = builder.Build();
        app.MapConsole(() => console, NullLoggerFactory.Instance);
        await app.StartAsync(Cancellation);
        using var visitor = new Visitor(new Uri(app.Urls.Single()));
        var page = await visitor.OpenAsync("keys/key?key=k");
        var field = (IHtmlInputElement)page.QuerySelector("input[name=confirm]")!;

        var answer = await visitor.SubmitAsync(field.Form!, null, HttpStatusCode.ServiceUnavailable, ("confirm", "k"));

        Assert.Contains("It is not known whether", answer.Body!.TextContent, StringComparison.Ordinal);
        await visitor.OpenAsync("keys/key?key=k", HttpStatusCode.NotFound);
    }

    /// <summary>Carries out transactions, and loses their answers.</summary>
    public class LosingServer : DispatchProxy
    {
        public IConsoleServer? Inner { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            var result = targetMethod?.Invoke(Inner, args);
            return result is CallInvoker api ? api.Intercept(new Losing()) : result;
        }
    }

    private sealed class Losing : Interceptor
    {
        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request,
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation
        )
        {
            var call = continuation(request, context);
            return new(LoseAsync(), call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);

            async Task<TResponse> LoseAsync()
            {
                var answer = await call;
                return answer is TxnResponse
                    ? throw new RpcException(new(StatusCode.Unavailable, "No answer came in time."))
                    : answer;
            }
        }
    }
}
