using System.Net.Sockets;
using Canary;
using Microsoft.Extensions.Options;

var builder = WebApplication.CreateSlimBuilder(args);

// The demonstration runs ten instances on one machine. Each acts as a host of its own.
var host = builder.Configuration["name"] ?? Environment.MachineName;
builder.AddConcord(concord =>
{
    concord.Application = "shop";
    concord.StopForRestart = true;
    concord.ConfigureClient = client => client with { Host = host };
});
builder.AddConcordRegistration(registration =>
{
    (registration.Service, registration.Id) = ("shop", host);
    (registration.HealthPeriod, registration.DrainTime) = (TimeSpan.FromMilliseconds(500), TimeSpan.Zero);
});

// Nothing here knows about rollouts. Their gates use the validation and the health checks that a service has anyway.
builder
    .Services.AddOptions<PoolOptions>()
    .BindConfiguration("Pool")
    .Validate(pool => pool.Size is >= 1 and <= 500, "Pool:Size must be from 1 to 500.")
    .ValidateOnStart();
builder.Services.AddOptions<DbOptions>().BindConfiguration("Db");
builder.Services.AddHealthChecks().AddCheck<DatabaseCheck>("database");

var app = builder.Build();

// Like a connection pool, this reads its settings only once.
var db = app.Services.GetRequiredService<IOptions<DbOptions>>().Value;
using var connection = db.Host.Length > 0 ? new TcpClient(db.Host, db.Port) : null;

app.MapGet("/", (IOptionsMonitor<PoolOptions> pool) => $"{host} has {pool.CurrentValue.Size} connections\n");
await app.RunAsync();
