using Concord.Server.Telemetry;
using Concord.Settings;
using Concord.Transport;
using Microsoft.Extensions.Logging.Console;

namespace Concord.Server.Hosting.Logging;

/// <summary>Messages on the console: one readable line each, or one JSON object each.</summary>
internal static class ServerLogging
{
    public static ILoggerFactory Create(ServerOptions options) =>
        LoggerFactory.Create(logging =>
        {
            logging.SetMinimumLevel(options.LogLevel);
            logging.AddFilter("Concord.Audit", LogLevel.Information);
            if (OtlpExport.IsWanted(options))
            {
                OtlpExport.Add(logging, options);
            }

            // Messages of the web server are needed only for problems and for debugging.
            logging.AddFilter(
                "Microsoft",
                options.LogLevel == LogLevel.Debug ? LogLevel.Information : LogLevel.Warning
            );

            // Below warnings, this category writes each request's query, where clients of other systems have passwords
            // and tokens. Unless it is off, it also creates an activity and a scope for every request.
            logging.AddFilter(
                "Microsoft.AspNetCore.Hosting.Diagnostics",
                OtlpExport.IsWanted(options) ? LogLevel.Warning : LogLevel.None
            );

            // Program.cs already writes why the server could not start.
            logging.AddFilter("Microsoft.Extensions.Hosting.Internal.Host", LogLevel.Critical);
            logging.AddFilter("Grpc", options.LogLevel == LogLevel.Debug ? LogLevel.Information : LogLevel.Warning);

            // This category repeats the errors that clients get, and these may quote their data.
            logging.AddFilter("Grpc.AspNetCore.Server.ServerCallHandler", LogLevel.Warning);
            if (options.LogFormat == LogFormat.Json)
            {
                logging.AddJsonConsole(json =>
                {
                    json.UseUtcTimestamp = true;
                    json.TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ";
                });
            }
            else
            {
                logging.AddSimpleConsole(text =>
                {
                    text.SingleLine = true;
                    text.TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffzzz ";
                    text.ColorBehavior = LoggerColorBehavior.Default;
                });
            }

            // The server keeps running even if nobody reads its output. Later it writes how many messages were dropped.
            logging.Services.Configure<ConsoleLoggerOptions>(console =>
                console.QueueFullMode = ConsoleLoggerQueueFullMode.DropWrite
            );
            if (options.Load.Length > 0)
            {
                // Standard output has only the address, for the test that has started the server.
                logging.Services.Configure<ConsoleLoggerOptions>(console =>
                    console.LogToStandardErrorThreshold = LogLevel.Trace
                );
            }

            logging.Services.GuardConsoleFromFloods();
        });
}
