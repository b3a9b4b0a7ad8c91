using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;

namespace Concord.Cli.Status;

/// <summary>The health check of the container image, which has no other HTTP client and knows no password.</summary>
internal sealed class ReadyCommand()
    : CliCommand("ready", "Ask whether a server is ready, as a probe does. It needs no user. Exit code 5 if not.")
{
    private const int Serving = 1;

    /// <summary>gRPC's health check. Its response has one number, the status, as field 1.</summary>
    private static readonly Method<Empty, Int32Value> Check = new(
        MethodType.Unary,
        "grpc.health.v1.Health",
        "Check",
        Marshallers.Create(static request => request.ToByteArray(), Empty.Parser.ParseFrom),
        Marshallers.Create(static response => response.ToByteArray(), Int32Value.Parser.ParseFrom)
    );

    public override IReadOnlyList<string> Examples { get; } =
    ["concord ready", "concord ready --endpoints http://10.0.0.1:2379"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var status = await call.Client.Invoker.AsyncUnaryCall(Check, null, new(cancellationToken: stop), new());
        if (status.Value != Serving)
        {
            throw new CommandException(
                ExitCode.Unavailable,
                "The server is not ready: it has no leader, or no room for writes.",
                "'concord status' shows the reason."
            );
        }

        call.Screen.Line("ready");
        return ExitCode.Ok;
    }
}
