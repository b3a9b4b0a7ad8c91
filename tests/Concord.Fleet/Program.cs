// Runs several instances of one service in one process, so that tests can have hosts with many instances. Each instance
// has its own port and its own registration. It answers with the setting "number" of the service, which shows the
// release that it uses.
//
//   Concord.Fleet SERVICE NAME ADDRESS COUNT
using System.Globalization;
using System.Net;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Client.Registry;

var (service, name, address, count) = (
    args[0],
    args[1],
    IPAddress.Parse(args[2]),
    int.Parse(args[3], CultureInfo.InvariantCulture)
);
var builder = WebApplication.CreateSlimBuilder();
builder.Logging.SetMinimumLevel(LogLevel.Warning);
builder.WebHost.ConfigureKestrel(kestrel =>
{
    for (var i = 0; i < count; i++)
    {
        kestrel.Listen(address, 0);
    }
});
await using var app = builder.Build();
await using var client = new ConcordClient(
    new ConcordClientOptions
    {
        Endpoints = ConcordEndpoints.Parse(
            Environment.GetEnvironmentVariable("CONCORD_ENDPOINTS") ?? ConcordEndpoints.Default.ToString()
        ),
        LoggerFactory = app.Services.GetRequiredService<ILoggerFactory>(),
    }
);
await using var configuration = client.Subscribe(new ConfigurationView(service, "prod"));
app.MapGet("/{**path}", (HttpContext context) =>
    $"{name}:{context.Connection.LocalPort} {configuration.Current?.Settings.GetValueOrDefault("number") ?? "0"}"
);
await app.StartAsync();

var held = await Task.WhenAll(
    app.Urls.Select(
        (url, i) =>
        {
            var place = new Uri(url);
            var instance = new InstanceRegistration
            {
                Service = service,
                Id = $"{name}-{i}",
                Endpoints = [new("http", place.Host, place.Port)],
            };
            return client.Registry.RegisterAsync(instance, new() { TimeToLive = TimeSpan.FromSeconds(5) });
        }
    )
);
Console.WriteLine($"Serving at {string.Join(' ', app.Urls)}");

// A registration must not end by itself, because callers would no longer find the instance.
var stop = app.WaitForShutdownAsync();
var ended = await Task.WhenAny([stop, .. held.Select(one => one.Completion)]);
if (ended != stop)
{
    await Console.Error.WriteLineAsync($"A registration has ended: {ended.Exception?.GetBaseException().Message}");
    return 5;
}

await Task.WhenAll(held.Select(one => one.DisposeAsync().AsTask()));
return 0;
