using Concord.Cli.Output;
using Concord.Client.Connection;
using Grpc.Core;

namespace Concord.Cli.Contexts;

/// <summary>Names the context on a terminal, before the first change that a command sends.</summary>
internal sealed class ContextNotice(Invocation run, IWriteCheck next) : IWriteCheck
{
    private int _isTold;

    public Task CheckAsync(Uri endpoint, CallInvoker invoker, IMethod method, object request, CallOptions call)
    {
        if (
            run is { Host.ErrorIsTerminal: true, WantsJson: false, Context: { } context }
            && request is not Protocol.Etcd.AuthenticateRequest
            && Interlocked.Exchange(ref _isTold, 1) == 0
        )
        {
            run.ErrorScreen.Line(Ink.Dim("context: "), Visible.Of(context.Name));
        }

        return next.CheckAsync(endpoint, invoker, method, request, call);
    }
}
