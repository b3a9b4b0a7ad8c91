// A service that registers itself and answers with its process id, zone and version. A single line registers it. Zone,
// version and other settings come from environment variables:
//
//   Concord__Registration__Zone=eu-1 CONCORD_ENDPOINTS=http://localhost:2379 dotnet run --project samples/Echo
var builder = WebApplication.CreateSlimBuilder(args);
if (builder.Configuration["Concord:Application"] is not null)
{
    // With the name of an application, it also reads that application's settings.
    builder.AddConcord();
}

builder.AddConcordRegistration();

var app = builder.Build();
var registration = app.Configuration.GetSection("Concord:Registration");
var who = $"{Environment.ProcessId} zone={registration["Zone"]} version={registration["Version"]}\n";
app.MapGet("/greeting", () => app.Configuration["Greeting"] + "\n");
app.MapGet("/{**path}", () => who);
app.MapPost("/{**path}", () => who);
await app.RunAsync();
