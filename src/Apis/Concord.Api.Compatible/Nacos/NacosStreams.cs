using System.Text.Json;
using System.Text.Json.Nodes;
using Concord.Admission;
using Concord.Api.Compatible.Nacos.Wire;
using Concord.Api.Errors;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Http;
using Concord.Http.Grpc;
using Concord.Registry.Streams;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;

namespace Concord.Api.Compatible.Nacos;

/// <summary>
/// The life of a client's stream. After any fault the stream ends: the client then connects again, perhaps to another
/// member, and repeats its registrations and subscriptions.
/// </summary>
internal sealed class NacosStreams(
    AdapterRegistry registry,
    StreamServices services,
    AdmissionControl admission,
    CallerAuthenticator authenticator,
    AnonymousStreams anonymousStreams,
    LeaderMonitor leader,
    MovableStreams movable,
    IHostApplicationLifetime lifetime
) : BiRequestStream.BiRequestStreamBase
{
    private const string LabelPrefix = "app_";

    /// <summary>An idle client sends a health check this often.</summary>
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(5);

    /// <summary>After a reconnection, the Rust client may make no call for a minute.</summary>
    private static readonly TimeSpan SignInTimeMax = TimeSpan.FromMinutes(2);

    public override async Task requestBiStream(
        IAsyncStreamReader<Payload> requestStream,
        IServerStreamWriter<Payload> responseStream,
        ServerCallContext context
    )
    {
        var (http, stopping) = (context.GetHttpContext(), lifetime.ApplicationStopping);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(
            http.RequestAborted,
            movable.Stopping,
            leader.Lost
        );
        await using var instances = new NacosInstances(registry, services);
        using var requests = new RequestStream<Payload>(http, requestStream, ending.Token);
        using var anonymous = services.Store.View().Auth.IsEnabled
            ? anonymousStreams.Add(() => _ = ending.CancelAsync())
            : null;
        var isClosedByClient = false;

        // Python's client connects again only if its stream ends with an error.
        context.Status = new(StatusCode.Unavailable, "Connect again.");
        try
        {
            var pushes = new NacosPushes(http);

            // The Rust client makes no call before it has the headers of its stream.
            await context.WriteResponseHeadersAsync([]);
            ending.CancelAfter(2 * Tick);
            if (await requests.ReadAsync() is not { } opening)
            {
                return;
            }

            ending.CancelAfter(Timeout.InfiniteTimeSpan);
            var setup = SetupOf(opening);
            await using var connection = new NacosConnection(
                http.Context(),
                pushes,
                admission,
                authenticator,
                services.Time
            )
            {
                Instance = IdentityOf(http, opening.Head, setup),
                Labels = LabelsOf(setup),
                Instances = instances,
                Anonymous = anonymous,
            };
            connection.Attach(http);
            if (setup.AbilityTable is not null)
            {
                await connection.PushAsync("SetupAckRequest", static () =>
                    new() { ["abilityTable"] = new JsonObject { ["supportPersistentInstanceByGrpc"] = true } }
                );
            }

            var reading = ReadAsync(requests, connection);
            var keeping = KeepAliveAsync(connection, ending.Token);
            var first = await Task.WhenAny(reading, keeping, connection.Failure);
            isClosedByClient =
                http.RequestAborted.IsCancellationRequested || (first == reading && !ending.IsCancellationRequested);
            await ending.CancelAsync();
            await Task.WhenAll(reading, keeping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await first;
        }
        catch (Exception e) when (e is OperationCanceledException or IOException || ApiError.In(e) is not null)
        {
            context.Status = new(StatusCode.Unavailable, ApiError.In(e)?.Text() ?? context.Status.Detail);
        }

        if (isClosedByClient)
        {
            await instances.LoseAsync(stopping);
        }
        else if (!http.RequestAborted.IsCancellationRequested)
        {
            http.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
        }
    }

    private static NacosSetup SetupOf(Payload first)
    {
        try
        {
            return
                first.Head?.Type == "ConnectionSetupRequest"
                && first.CalculateSize() <= NacosSetup.BytesMax
                && JsonSerializer.Deserialize(first.Json(), NacosJson.Default.NacosSetup) is { } setup
                ? setup
                : throw new JsonException();
        }
        catch (JsonException)
        {
            throw AdapterErrors.Invalid(
                "The first message is no valid ConnectionSetupRequest.",
                "",
                $"Send one with at most {NacosSetup.BytesMax} bytes."
            );
        }
    }

    /// <summary>Labels are in the id, so that a canary by label does not include its neighbours on the host.</summary>
    private static InstanceIdentity IdentityOf(HttpContext http, PayloadHead head, NacosSetup setup)
    {
        var host = head.ClientIp.Length > 0 ? head.ClientIp : http.CallerAddress();
        var id = LabelsOf(setup) is { IsEmpty: false } labels ? $"nacos@{host}/{labels}" : $"nacos@{host}";
        return InstanceIdentity.From(id, host, 0, setup.ClientVersion ?? "nacos");
    }

    /// <summary>Clients put the prefix before the labels from <c>nacos.app.conn.labels</c>.</summary>
    private static Labels LabelsOf(NacosSetup setup) =>
        Labels.From(
            from label in setup.Labels ?? []
            where label.Key.StartsWith(LabelPrefix, StringComparison.Ordinal) && !string.IsNullOrEmpty(label.Value)
            select KeyValuePair.Create(label.Key[LabelPrefix.Length..], label.Value!),
            "labels"
        );

    private static async Task ReadAsync(RequestStream<Payload> acks, NacosConnection from)
    {
        acks.HandleInline(_ =>
        {
            from.NoteHeard();
            return true;
        });
        while (await acks.ReadAsync() is { } ack && ack.CalculateSize() <= NacosSetup.BytesMax)
        {
            from.NoteHeard();
        }
    }

    private async Task KeepAliveAsync(NacosConnection connection, CancellationToken end)
    {
        using var timer = new PeriodicTimer(Tick, services.Time);
        var signInBy = services.Now + SignInTimeMax;
        while (
            await timer.WaitForNextTickAsync(end)
            && connection.Silence < 4 * Tick
            && (connection.Anonymous is not { IsPending: true } || services.Now < signInBy)
        )
        {
            if (connection.Silence >= 2 * Tick)
            {
                var probing = connection.PushAsync("ClientDetectionRequest", static () => []);
                await probing.WaitAsync(Tick, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            else if (!await connection.Instances.RenewAsync(end))
            {
                return;
            }
        }
    }
}
