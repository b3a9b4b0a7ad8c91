using Grpc.Core;

namespace Concord.Tests.Client;

/// <summary>Lets a test call a service without a web server.</summary>
internal sealed class TestCallContext(string peer = "", CancellationToken cancellation = default) : ServerCallContext
{
    protected override string PeerCore => peer;
    protected override string MethodCore => "";
    protected override string HostCore => "";
    protected override DateTime DeadlineCore => DateTime.MaxValue;
    protected override CancellationToken CancellationTokenCore => cancellation;
    protected override Metadata RequestHeadersCore => [];
    protected override Metadata ResponseTrailersCore => [];
    protected override Status StatusCore { get; set; }
    protected override WriteOptions? WriteOptionsCore { get; set; }
    protected override AuthContext AuthContextCore => throw new NotSupportedException();

    protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders) => Task.CompletedTask;

    protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) =>
        throw new NotSupportedException();
}
