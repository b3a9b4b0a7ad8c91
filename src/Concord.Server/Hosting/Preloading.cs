using System.Text.Json;
using Concord.Mvcc;
using Concord.Server.Telemetry;

namespace Concord.Server.Hosting;

/// <summary>
/// Uses parts of the server once on a second processor. Most of a start is the loading of types, and that processor has
/// no other work until the options are read.
/// </summary>
internal static class Preloading
{
    public static void Begin()
    {
        if (Environment.ProcessorCount > 1)
        {
            new Thread(Load) { IsBackground = true, Name = "concord preload" }.Start();
        }
    }

    /// <summary>Nothing here may need OpenSSL, because --help must work without it.</summary>
    private static void Load()
    {
        LoggerFactory.Create(static logging => logging.AddSimpleConsole()).Dispose();

        using (var telemetry = new ServerTelemetry("Concord.Preloading"))
        {
            telemetry.Meter.CreateHistogram<double>("first").Record(0);
        }

        _ = WebApplication
            .CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory })
            .WebHost.UseKestrelCore();

        JsonDocument.Parse("""{"name":"concord"}""").Dispose();
        _ = new KeySpace();
    }
}
