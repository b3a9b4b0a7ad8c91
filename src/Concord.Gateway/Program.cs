using System.CommandLine.Invocation;
using Concord.Admission;
using Concord.Client;
using Concord.Gateway;
using Concord.Gateway.Admission;
using Concord.Gateway.Hosting;
using Concord.Transport;

FatalErrorHandler.Watch("concord-gateway");

// The web host handles signals: it drains and stops accepting requests first. The parser must not end the process
// before that.
var parsed = GatewayCommand.Create(RunAsync).Parse(args);
if (parsed.Action is ParseErrorAction wrong)
{
    // Print only the error, so that it is the last thing on the screen.
    wrong.ShowHelp = false;
    wrong.Invoke(parsed);
    await Console.Error.WriteLineAsync("'concord-gateway --help' lists all options.");
    return 1;
}

return await parsed.InvokeAsync(new() { ProcessTerminationTimeout = null });

static async Task<int> RunAsync(GatewaySettings settings, CancellationToken cancellation)
{
    // The HTTP client would keep up to 16 MiB of each HTTP/2 answer that a user stops reading. It has no other setting.
    const string WindowMax = "DOTNET_SYSTEM_NET_HTTP_SOCKETSHTTPHANDLER_FLOWCONTROL_MAXSTREAMWINDOWSIZE";
    Environment.SetEnvironmentVariable(
        WindowMax,
        Environment.GetEnvironmentVariable(WindowMax) ?? $"{settings.Capacity.WindowBytes}"
    );
    try
    {
        await using var app = GatewayHost.Build(settings);
        await app.StartAsync(cancellation);
        var addresses = GatewayHost
            .AddressesOf(app)
            .Select(address => address.GetLeftPart(UriPartial.Authority))
            .ToList();
        var log = app.Services.GetRequiredService<ILoggerFactory>().CreateLogger("Concord.Gateway");
        GatewayLog.Serving(log, string.Join(' ', addresses.SkipLast(1)), addresses[^1]);
        var limits = app.Services.GetRequiredService<GatewayLimits>();
        var stopped = app.WaitForShutdownAsync(cancellation);
        await new UnusedMemory(
            new ShrinkingHeap(),
            () => limits.CountedBytes,
            UnusedMemory.UsualPauseMax,
            TimeProvider.System
        ).RunAsync(stopped, (before, after) => GatewayLog.MemoryReturned(log, before, after));
        await stopped;
        return 0;
    }
    catch (Exception error)
        when (error is ArgumentException or ConcordException or System.Security.Cryptography.CryptographicException)
    {
        await Console.Error.WriteLineAsync($"concord-gateway cannot start: {error.Message}");
        return 2;
    }
    catch (IOException error)
    {
        await Console.Error.WriteLineAsync(
            $"concord-gateway cannot start: --listen-urls, --listen-http2-urls, --listen-admin-url, "
                + $"--cert-file or --key-file: {error.Message} Stop the other program, or choose another port or file."
        );
        return 2;
    }
}
