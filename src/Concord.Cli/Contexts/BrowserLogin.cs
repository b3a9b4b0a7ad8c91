using System.ComponentModel;
using System.Diagnostics;
using Concord.Cli.Output;
using Concord.Client;
using Concord.Protocol.V1;

namespace Concord.Cli.Contexts;

/// <summary>Shows a link and a code, and waits until a person has confirmed the code in the console.</summary>
internal sealed class BrowserLogin(Invocation call, SavedContext context)
{
    private const string StartAgain = "Run 'concord login' again.";

    /// <summary>The response is empty if access control is off.</summary>
    public async Task<LoginResponse> RunAsync(ConcordClient client, bool opens, CancellationToken stop)
    {
        var (start, endpoint) = await StartAsync(stop);
        if (start.Token.Length == 0)
        {
            return new();
        }

        var console =
            Uri.TryCreate(start.ConsoleUrl, UriKind.Absolute, out var named) && named.Scheme is "http" or "https"
                ? named
                : new Uri(endpoint, "/console/");
        var link = new Uri(console, $"login/{Uri.EscapeDataString(start.Request)}");

        // The screen would wrap the link on a narrow terminal.
        var text =
            $"Open this link in a browser, on any machine:\n\n  {link.AbsoluteUri}\n\n"
            + $"Type this code there: {Visible.Of(start.UserCode)}\n";
        await call.Host.Error.WriteLineAsync(text.AsMemory(), stop);
        if (opens && call.Host.ErrorIsTerminal && string.IsNullOrEmpty(call.Host.Variable("SSH_CONNECTION")))
        {
            call.Host.OpenBrowser(link);
        }

        call.ErrorScreen.Hint("Waiting for your confirmation. Ctrl-C cancels.");
        return new() { Token = start.Token, Session = await WaitAsync(client, start, stop) };
    }

    /// <summary>Without a desktop, a text browser would take over the terminal that shows the code.</summary>
    public static void Open(Uri link)
    {
        string[] desktops = ["DISPLAY", "WAYLAND_DISPLAY"];
        if (
            OperatingSystem.IsLinux()
            && desktops.All(static name => string.IsNullOrEmpty(Environment.GetEnvironmentVariable(name)))
        )
        {
            return;
        }

        try
        {
            using var browser = Process.Start(new ProcessStartInfo(link.AbsoluteUri) { UseShellExecute = true });
        }
        catch (Win32Exception)
        {
            // There is no browser. The link is printed.
        }
    }

    /// <summary>Asks one endpoint at a time, because the link must lead to one that answers.</summary>
    private async Task<(StartLoginResponse Start, Uri Endpoint)> StartAsync(CancellationToken stop)
    {
        var request = new StartLoginRequest { Machine = LoginCommand.MachineOf(call.Host) };
        for (var at = 0; ; at++)
        {
            var endpoint = context.Endpoints[at];
            await using var client = call.Connect(context with { Endpoints = [endpoint], Session = null });
            try
            {
                return (await client.Identities.StartLoginAsync(request, cancellationToken: stop), endpoint);
            }
            catch (ConcordException error) when (IsTemporary(error) && at + 1 < context.Endpoints.Count)
            {
                call.ErrorScreen.Hint($"{endpoint.Authority} does not answer. Trying the next endpoint.");
            }
        }
    }

    private async Task<LoginSession> WaitAsync(ConcordClient client, StartLoginResponse start, CancellationToken stop)
    {
        var time = call.Host.Time;
        var end = time.GetUtcNow().AddSeconds(start.ExpiresInSeconds);
        var interval = TimeSpan.FromSeconds(Math.Max(1, start.IntervalSeconds));
        while (time.GetUtcNow() < end)
        {
            await Task.Delay(interval, time, stop);
            try
            {
                var answer = await client.Identities.PollLoginAsync(
                    new() { Token = start.Token },
                    cancellationToken: stop
                );
                if (answer.Denied)
                {
                    throw new CommandException(ExitCode.NotPermitted, "The request was denied.", StartAgain);
                }

                if (answer.Session is { } session)
                {
                    return session;
                }
            }
            catch (ConcordException error) when (IsTemporary(error))
            {
                // RFC 8628 asks clients to slow down by five seconds.
                interval += TimeSpan.FromSeconds(5);
                call.ErrorScreen.Hint($"Still waiting. {Visible.Of(error.Message)}");
            }
        }

        throw new CommandException(ExitCode.NotPermitted, "The code has expired.", StartAgain);
    }

    private static bool IsTemporary(ConcordException error) =>
        error is ConcordUnavailableException
        || (error is ConcordServerException refused && Errors.ServerErrors.ExitCodeOf(refused) == ExitCode.Unavailable);
}
