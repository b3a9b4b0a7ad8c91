using System.CommandLine.Invocation;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Concord.Configuration.Encryption;
using Concord.Http.Tls;
using Concord.Node;
using Concord.Server.Administration;
using Concord.Server.CommandLine;
using Concord.Server.Demonstration;
using Concord.Server.Hosting;
using Concord.Server.Hosting.Logging;
using Concord.Server.Members;
using Concord.Settings;
using Concord.Storage;
using Concord.Transport;

FatalErrorHandler.Watch(
    "concord-server",
    "Give it more memory, or store less: see --quota-backend-bytes, --history-retention and --max-connections."
);
Preloading.Begin();

// The web host handles signals: it stops accepting calls first. The parser must not end the process before that, and
// must not report a bug as a wrong command line.
var parsed = ServerCommand.Create(RunAsync).Parse(args);
if (parsed.Action is ParseErrorAction wrong)
{
    // Print only the error, as the last thing on the screen: eighty lines of help would scroll it away.
    wrong.ShowHelp = false;
    wrong.Invoke(parsed);
    await Console.Error.WriteLineAsync("'concord-server --help' lists all options.");
    return ExitCode.Settings;
}

return await parsed.InvokeAsync(new() { ProcessTerminationTimeout = null, EnableDefaultExceptionHandler = false });

static async Task<int> RunAsync(ServerOptions options, CancellationToken cancellation)
{
    using var logging = ServerLogging.Create(options);
    var log = new HostLog(logging.CreateLogger("Concord.Server"));
    StartReport.Write(log, options);
    TaskScheduler.UnobservedTaskException += (_, failed) => log.Unobserved(failed.Exception);

    ConcordServer server;
    try
    {
        // The wait for the others has no time limit, and the first process of a container has no default handler.
        var mayWait = options.BootstrapsAutomatically || options.FoundsWithRoot || Exposure.NeedingUsers(options).Any();
        using var waiting = mayWait
            ? PosixSignalRegistration.Create(PosixSignal.SIGTERM, static _ => Environment.Exit(ExitCode.Stopped))
            : null;
        server = await ConcordServer.StartAsync(options, logging, cancellation);
    }
    catch (Exception error) when (Explain(error, options) is { } explanation)
    {
        await Console.Error.WriteLineAsync($"concord-server cannot start: {explanation.Text}");
        return explanation.ExitCode;
    }

    await using (server)
    {
        server.EndWithProcess();
        log.Serving(
            string.Join(
                ' ',
                server
                    .ClientUrls.Concat(server.RedisUrls)
                    .Concat(options.Compatible.Listeners.SelectMany(one => server.UrlsOf(one.Name)))
                    .Select(url => url.GetLeftPart(UriPartial.Authority))
            )
        );
        if (options.Load.Length > 0)
        {
            Console.WriteLine(server.ClientUrls[0].GetLeftPart(UriPartial.Authority));
        }
        else if (options.Dev)
        {
            await DemonstrationApplication.SeedAsync(server.Services, cancellation);
            Console.WriteLine(
                QuickStartText.For(
                    server.ClientUrls[0],
                    Directory.GetCurrentDirectory(),
                    Environment.GetEnvironmentVariable("PWD")
                )
            );
        }

        var stopping = server.WaitForStopAsync(cancellation);
        await server.CreateUnusedMemory().RunAsync(stopping, log.MemoryReturned);
        var exitCode = await stopping;
        log.Stopping();
        if (exitCode != ExitCode.Stopped)
        {
            // The part that has failed may hang. Then nobody would restart the process.
            FatalErrorHandler.Within(TimeSpan.FromSeconds(15), exitCode);
        }

        return exitCode;
    }
}

// Explains errors that an operator can fix. Anything else is a bug and keeps its stack trace.
static (string Text, int ExitCode)? Explain(Exception error, ServerOptions options) =>
    error switch
    {
        StorageDamagedException or StorageMismatchException or UnknownEntryException => (error.Message, ExitCode.Data),
        DiskInUseException => ($"--data-dir: {error.Message}", ExitCode.Data),
        FoundingException or LoadException => (error.Message, ExitCode.Settings),
        SocketException => ($"--listen-peer-urls: {error.Message}. {BindRemedy(error)}", ExitCode.Settings),
        GossipPortException => (error.Message, ExitCode.Settings),
        TlsFilesException or ExposureException or MasterKeyException => (error.Message, ExitCode.Settings),
        DiskException or StorageFailedException => ($"--data-dir '{options.DataDir}': {error.Message}", ExitCode.Data),
        IOException => (
            $"--listen-client-urls{(options.ListenRedisUrls.Count > 0 ? " or --listen-redis-urls" : "")}"
                + string.Concat(options.Compatible.Listeners.Select(one => $" or {one.Flag}"))
                + $"{(options.ListenMetricsUrls.Count > 0 ? " or --listen-metrics-urls" : "")}: "
                + $"{error.Message} {BindRemedy(error)}",
            ExitCode.Settings
        ),
        _ => null,
    };

static string BindRemedy(Exception error) =>
    (error.GetBaseException() as SocketException)?.SocketErrorCode switch
    {
        SocketError.AddressNotAvailable or SocketError.AddressFamilyNotSupported =>
            "Choose an address of this machine.",
        SocketError.AccessDenied => "Choose a port that this user may open, usually 1024 or higher.",
        _ => "Stop the other program or choose another port.",
    };
