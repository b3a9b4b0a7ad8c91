using Concord.Cli.Output;

namespace Concord.Cli.Contexts;

/// <summary>Names the context on a terminal, before the first change that a command sends.</summary>
internal sealed class ContextNotice(Invocation run)
{
    private int _isTold;

    public void BeforeWrite(object request)
    {
        if (
            run is { Host.ErrorIsTerminal: true, WantsJson: false, Context: { } context }
            && request is not Protocol.Etcd.AuthenticateRequest
            && Interlocked.Exchange(ref _isTold, 1) == 0
        )
        {
            run.ErrorScreen.Line(Ink.Dim("context: "), Visible.Of(context.Name));
        }
    }
}
