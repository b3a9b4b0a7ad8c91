using System.Globalization;
using Concord.Api.Native.Rest;
using Concord.Documents.Model;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Push;
using Concord.Registry.Views;
using Concord.Shared.Text;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;

namespace Concord.Api.Native.Registry.Rest;

/// <summary>The REST API: services and their instances, long polls, and service discovery for Prometheus.</summary>
internal static class RegistryRest
{
    private const string Tag = "Services";

    public static void Map(RouteGroupBuilder api)
    {
        var v1 = api.MapGroup("").WithTags(Tag);
        v1.MapGet("/services", ListAsync)
            .WithName("ListServices")
            .WithSummary("All services: how many instances they have, and how many of these are healthy");
        v1.MapGet("/services/{service}/instances", InstancesAsync)
            .WithName("ListServiceInstances")
            .WithSummary(
                "The instances of a service. "
                    + "To wait for a change, pass 'wait', with 'since' and 'view' from the last answer"
            )
            .WithDescription(
                "healthy=true gives those that are passing or warning. If a service has too few of these it "
                    + "gives the critical ones too, and says 'panic' in the service's entry. 'held' counts "
                    + "instances that do not respond but are kept, because too many stopped responding at once."
            );
        v1.MapGet("/services/{service}/instances/{id}", InstanceAsync)
            .WithName("GetServiceInstance")
            .WithSummary("One instance");
        v1.MapPut("/services/{service}/instances/{id}", RegisterAsync)
            .WithName("RegisterServiceInstance")
            .ProducesWriteProblems()
            .WithSummary("Registers an instance, or updates its registration")
            .WithDescription(
                "An ephemeral instance lasts for ttlSeconds after its registration and after each renewal. "
                    + "A persistent one stays until it is deregistered; if it has a health check, the servers run it."
            )
            .Accepts<RegistrationBody>("application/json", RestDescription.AnyType);
        v1.MapDelete("/services/{service}/instances/{id}", DeregisterAsync)
            .WithName("DeregisterServiceInstance")
            .ProducesWriteProblems()
            .WithSummary("Removes an instance. With a generation, it removes only that registration");
        v1.MapPost("/services/{service}/instances/{id}/renew", RenewAsync)
            .WithName("RenewServiceInstance")
            .ProducesWriteProblems()
            .WithSummary("A sign of life");
        v1.MapPut("/services/{service}/instances/{id}/state", SetStateAsync)
            .WithName("SetServiceInstanceState")
            .ProducesWriteProblems()
            .WithSummary("Reports the state of an instance: starting, passing, warning, critical or draining")
            .Accepts<StateBody>("application/json", RestDescription.AnyType);
        v1.MapPut("/services/{service}/instances/{id}/drain", DrainAsync)
            .WithName("BeginDrain")
            .ProducesWriteProblems()
            .WithSummary("Drains an instance. The answer has a warning if it was the last healthy one")
            .Accepts<DrainBody>("application/json", RestDescription.AnyType);
        v1.MapDelete("/services/{service}/instances/{id}/drain", DrainAsync)
            .WithName("EndDrain")
            .ProducesWriteProblems()
            .WithSummary("Undoes a drain. The instance gets its last known state")
            .Accepts<DrainBody>(isOptional: true, "application/json", RestDescription.AnyType);
        v1.MapPut("/services/{service}/instances/{id}/maintenance", MaintainAsync)
            .WithName("BeginMaintenance")
            .ProducesWriteProblems()
            .WithSummary("Takes an instance out of service, even if it registers again")
            .Accepts<MaintenanceBody>("application/json", RestDescription.AnyType);
        v1.MapDelete("/services/{service}/instances/{id}/maintenance", EndMaintenanceAsync)
            .WithName("EndMaintenance")
            .ProducesWriteProblems()
            .WithSummary("Puts an instance back into service");
        v1.MapPut("/services/{service}/settings", ConfigureAsync)
            .WithName("ConfigureService")
            .ProducesWriteProblems()
            .WithSummary(
                "Sets the panic threshold: below this share of healthy instances, callers get the critical ones too"
            )
            .Accepts<ServiceSettingsBody>("application/json", RestDescription.AnyType);
        v1.MapPut("/zones/{zone}/maintenance", MaintainZoneAsync)
            .WithName("BeginZoneMaintenance")
            .ProducesWriteProblems()
            .WithSummary("Takes all instances that are in a zone out of service")
            .Accepts<MaintenanceBody>("application/json", RestDescription.AnyType);
        v1.MapDelete("/zones/{zone}/maintenance", EndZoneMaintenanceAsync)
            .WithName("EndZoneMaintenance")
            .ProducesWriteProblems()
            .WithSummary("Puts a zone back into service");
        v1.MapGet("/prometheus/targets", PrometheusAsync)
            .WithName("PrometheusTargets")
            .WithSummary("For Prometheus' HTTP service discovery (http_sd_configs)")
            .WithDescription(
                "Each instance is a target at its endpoint 'metrics', or at its first endpoint if it has none "
                    + "of that name. Instances in maintenance are left out. Labels begin with __meta_concord_."
            );
    }

    private static async Task<Ok<ServiceList>> ListAsync(
        string? prefix,
        string? environment,
        string? tag,
        int? limit,
        string? after,
        RegistryAccess access,
        HttpContext http
    )
    {
        var page = Page.From(limit ?? 0, after ?? "");
        var query = InstanceQuery.OfServices(prefix ?? "", tag ?? "").In(environment ?? "", "environment");
        var (services, _, next, revision) = await access.Reader(http).ServicesAsync(query, page, http.RequestAborted);
        return TypedResults.Ok(
            new ServiceList([.. services.Select(ServiceBody.Of)], revision, next.Length == 0 ? null : next)
        );
    }

    private static async Task<Ok<ServiceInstancesBody>> InstancesAsync(
        string service,
        [FromQuery] string[]? tag,
        [FromQuery] string[]? state,
        string? environment,
        string? zone,
        string? version,
        bool? healthy,
        bool? routed,
        string? callerZone,
        string? callerRegion,
        string? wait,
        long? since,
        string? view,
        int? limit,
        string? after,
        RegistryAccess access,
        RegistryHub hub,
        LeaderMonitor leader,
        [FromServices] PublishedRouting routing,
        HttpContext http
    )
    {
        var query = InstanceQuery
            .From(
                RegistryNames.Service(service, "service"),
                "",
                tag ?? [],
                zone ?? "",
                version ?? "",
                (state ?? [])
                    .SelectMany(static text => text.Split(','))
                    .Select(static word => InstanceStates.Parse(word, "state")),
                // Routing needs the critical instances too, and leaves them out itself.
                healthy == true
                    && routed != true,
                ""
            )
            .In(environment ?? "", "environment");
        var timeLimit = Wait(wait);
        if (since < 0)
        {
            throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                $"{since} is not a revision.",
                "since",
                "Give the revision of the last answer."
            );
        }

        var page = Page.From(limit ?? 0, after ?? "");
        if (routed == true && (page != Page.All || query.States.Count > 0))
        {
            throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                "A routed list has all instances that get calls, so it has no pages and no filter for states.",
                "routed",
                "Leave out 'routed', or 'state', 'limit' and 'after'."
            );
        }

        var list = routed == true ? new RoutedList(routing, query, new(callerZone ?? "", callerRegion ?? "")) : null;
        if (timeLimit == TimeSpan.Zero || since is null or 0)
        {
            var (found, next) = await access.Reader(http).InstancesAsync(query, page, http.RequestAborted);
            if (list is not null)
            {
                // Its caller will poll next, and would keep this list for ever if only the polls were refused.
                access.Reader(http).RequireMayFollow(query);
            }

            return await AnswerAsync(http, found, found.Revision, list, next);
        }

        if (page != Page.All)
        {
            throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                "A page cannot wait for changes.",
                "wait",
                "Leave out 'wait', or 'limit' and 'after'."
            );
        }

        var (reader, fingerprint) = (access.Reader(http), View(view));
        if (list is not null)
        {
            await list.ReadRulesAsync(http.RequestAborted);
        }

        var (present, revision) = await leader.PollAsync(
            end => reader.PollAsync(hub, query, (since.Value, fingerprint), timeLimit, end, list),
            http.RequestAborted
        );
        return await AnswerAsync(http, present, revision, list);
    }

    private static async Task<Ok<ServiceInstancesBody>> AnswerAsync(
        HttpContext http,
        ResolvedInstances found,
        long revision,
        RoutedList? routed,
        string next = ""
    )
    {
        http.Response.Headers["Concord-Revision"] = revision.ToString(CultureInfo.InvariantCulture);
        http.Response.Headers.CacheControl = "no-store";
        var body = ServiceInstancesBody.Of(found, revision, next);
        return TypedResults.Ok(routed is null ? body : await routed.ApplyAsync(body, found, http.RequestAborted));
    }

    private static async Task<Ok<ServiceInstanceBody>> InstanceAsync(
        string service,
        string id,
        RegistryAccess access,
        HttpContext http
    ) =>
        TypedResults.Ok(
            ServiceInstanceBody.Of(
                await access
                    .Reader(http)
                    .InstanceAsync(
                        RegistryNames.Service(service, "service"),
                        RegistryNames.Id(id, "id"),
                        http.RequestAborted
                    )
            )
        );

    private static async Task<Ok<RegisteredBody>> RegisterAsync(
        string service,
        string id,
        RegistryAccess access,
        HttpRequest request,
        CancellationToken cancellation
    )
    {
        var body = await RestRequests.JsonAsync(request, RegistryRestJson.Default.RegistrationBody, cancellation);
        var registration = Registration(service, id, body);
        var registered = await access
            .Writer(request.HttpContext)
            .RegisterAsync(registration, body.Generation, body.TtlSeconds, cancellation);
        return TypedResults.Ok(new RegisteredBody(registered.Generation, registered.Revision, registered.TtlSeconds));
    }

    private static async Task<Ok<ChangedBody>> DeregisterAsync(
        string service,
        string id,
        long? generation,
        RegistryAccess access,
        RegistryStore store,
        HttpContext http
    ) =>
        Changed(
            await access
                .Writer(http)
                .DeregisterAsync(
                    RegistryNames.Service(service, "service"),
                    RegistryNames.Id(id, "id"),
                    generation ?? 0,
                    http.RequestAborted
                ),
            store
        );

    private static async Task<Ok<RenewedBody>> RenewAsync(
        string service,
        string id,
        long generation,
        RegistryAccess access,
        HttpContext http
    ) =>
        TypedResults.Ok(
            new RenewedBody(
                await access
                    .Writer(http)
                    .RenewAsync(
                        RegistryNames.Service(service, "service"),
                        RegistryNames.Id(id, "id"),
                        generation,
                        http.RequestAborted
                    )
            )
        );

    private static async Task<Ok<ChangedBody>> SetStateAsync(
        string service,
        string id,
        RegistryAccess access,
        RegistryStore store,
        HttpRequest request,
        CancellationToken cancellation
    )
    {
        var body = await RestRequests.JsonAsync(request, RegistryRestJson.Default.StateBody, cancellation);
        return Changed(
            await access
                .Writer(request.HttpContext)
                .SetStateAsync(
                    RegistryNames.Service(service, "service"),
                    RegistryNames.Id(id, "id"),
                    body.Generation,
                    InstanceStates.Parse(body.State, "state"),
                    body.Reason ?? "",
                    cancellation
                ),
            store
        );
    }

    private static async Task<Ok<DrainedBody>> DrainAsync(
        string service,
        string id,
        RegistryAccess access,
        HttpRequest request,
        CancellationToken cancellation
    )
    {
        var body = await RestRequests.JsonAsync(request, RegistryRestJson.Default.DrainBody, cancellation, new());
        var (revision, state, warning) = await access
            .Writer(request.HttpContext)
            .SetDrainAsync(
                RegistryNames.Service(service, "service"),
                RegistryNames.Id(id, "id"),
                enabled: HttpMethods.IsPut(request.Method),
                body.Reason ?? "",
                dryRun: false,
                cancellation
            );
        return TypedResults.Ok(
            new DrainedBody(revision is not null, state.Word(), warning.Length > 0 ? warning : null)
        );
    }

    private static async Task<Ok<ChangedBody>> MaintainAsync(
        string service,
        string id,
        RegistryAccess access,
        RegistryStore store,
        HttpRequest request,
        CancellationToken cancellation
    )
    {
        var body = await RestRequests.JsonAsync(
            request,
            RegistryRestJson.Default.MaintenanceBody,
            cancellation,
            whenEmpty: new()
        );
        return Changed(
            await access
                .Writer(request.HttpContext)
                .MaintainAsync(
                    RegistryNames.Service(service, "service"),
                    RegistryNames.Id(id, "id"),
                    true,
                    body.Reason ?? "",
                    RestRequests.Author(request, body.Author),
                    cancellation
                ),
            store
        );
    }

    private static async Task<Ok<ChangedBody>> EndMaintenanceAsync(
        string service,
        string id,
        RegistryAccess access,
        RegistryStore store,
        HttpContext http
    ) =>
        Changed(
            await access
                .Writer(http)
                .MaintainAsync(
                    RegistryNames.Service(service, "service"),
                    RegistryNames.Id(id, "id"),
                    false,
                    "",
                    "",
                    http.RequestAborted
                ),
            store
        );

    private static async Task<Ok<ChangedBody>> ConfigureAsync(
        string service,
        RegistryAccess access,
        RegistryStore store,
        HttpRequest request,
        CancellationToken cancellation
    )
    {
        var body = await RestRequests.JsonAsync(request, RegistryRestJson.Default.ServiceSettingsBody, cancellation);
        return Changed(
            await access
                .Writer(request.HttpContext)
                .ConfigureAsync(RegistryNames.Service(service, "service"), body.PanicPercent, cancellation),
            store
        );
    }

    private static async Task<Ok<ChangedBody>> MaintainZoneAsync(
        string zone,
        RegistryAccess access,
        RegistryStore store,
        HttpRequest request,
        CancellationToken cancellation
    )
    {
        var body = await RestRequests.JsonAsync(
            request,
            RegistryRestJson.Default.MaintenanceBody,
            cancellation,
            whenEmpty: new()
        );
        return Changed(
            await access
                .Writer(request.HttpContext)
                .MaintainZoneAsync(
                    RegistryNames.RequiredWord(zone, "zone"),
                    true,
                    body.Reason ?? "",
                    RestRequests.Author(request, body.Author),
                    cancellation
                ),
            store
        );
    }

    private static async Task<Ok<ChangedBody>> EndZoneMaintenanceAsync(
        string zone,
        RegistryAccess access,
        RegistryStore store,
        HttpContext http
    ) =>
        Changed(
            await access
                .Writer(http)
                .MaintainZoneAsync(RegistryNames.RequiredWord(zone, "zone"), false, "", "", http.RequestAborted),
            store
        );

    private static async Task<Ok<IEnumerable<PrometheusTargets>>> PrometheusAsync(
        string? prefix,
        string? environment,
        [FromQuery] string[]? tag,
        RegistryAccess access,
        HttpContext http
    )
    {
        var query = InstanceQuery
            .From("", prefix ?? "", tag ?? [], "", "", [], healthy: false, "")
            .In(environment ?? "", "environment");
        return TypedResults.Ok(
            PrometheusDiscovery.Of(await access.Reader(http).InstancesAsync(query, http.RequestAborted))
        );
    }

    private static Ok<ChangedBody> Changed(long? revision, RegistryStore store) =>
        TypedResults.Ok(new ChangedBody(revision is not null, revision ?? store.View().Revision));

    private static Registration Registration(string service, string id, RegistrationBody body)
    {
        var endpoints = Concord.Registry.Model.Registration.CheckEndpoints(
            [
                .. JsonBody
                    .NotNull(body.Endpoints, "endpoints")
                    .Select(
                        static (one, i) =>
                            InstanceEndpoint.From(one.Name ?? "", one.Scheme, one.Host, one.Port, $"endpoints[{i}]")
                    ),
            ],
            "endpoints"
        );
        if (!body.Persistent && body.Check is not null)
        {
            throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                "Only persistent instances can have a health check. An ephemeral instance sends heartbeats instead.",
                "check",
                "Leave the check out, or set \"persistent\": true."
            );
        }

        var check = body.Check?.ToModel(endpoints);
        var weight = body.Weight ?? RegistryLimits.WeightDefault;
        return new(RegistryNames.Service(service, "service"), RegistryNames.Id(id, "id"))
        {
            Endpoints = endpoints,
            Environment = RegistryNames.Environment(body.Environment ?? "", "environment"),
            Zone = RegistryNames.Word(body.Zone ?? "", "zone"),
            Region = RegistryNames.Word(body.Region ?? "", "region"),
            Version = RegistryNames.Word(body.Version ?? "", "version"),
            Weight = weight is >= 0 and <= RegistryLimits.WeightMax
                ? weight
                : throw new RegistryException(
                    RegistryErrorCode.InvalidRequest,
                    $"{weight} is not a weight.",
                    "weight",
                    $"Use 0 to {RegistryLimits.WeightMax}."
                ),
            Tags = Concord.Registry.Model.Registration.CheckTags(JsonBody.NotNull(body.Tags, "tags"), "tags"),
            Metadata = Concord.Registry.Model.Registration.CheckMetadata(
                [.. JsonBody.NotNull(body.Metadata, "metadata")],
                "metadata"
            ),
            State =
                body.State is { Length: > 0 } word ? InstanceStates.Said(InstanceStates.Parse(word, "state"), "state")
                : check is null ? InstanceState.Passing
                : InstanceState.Starting,
            Reason = RegistryNames.Text(body.Reason ?? "", RegistryLimits.ReasonCharacters, "reason"),
            Persistent = body.Persistent,
            Check = check,
        };
    }

    /// <summary>The fingerprint of the caller's view, from the last answer. 0 if it is not given.</summary>
    private static ulong View(string? text) =>
        string.IsNullOrEmpty(text) ? 0
        : ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var view) ? view
        : throw new RegistryException(
            RegistryErrorCode.InvalidRequest,
            $"'{ConfigNames.Shorten(text)}' is not a valid value for 'view'.",
            "view",
            "Give the 'view' of the last answer, or none."
        );

    /// <summary>
    /// Parses how long an answer may wait for a change, such as 30s, 500ms or 2m. Without a value, it does not wait.
    /// </summary>
    internal static TimeSpan Wait(string? text) => Duration(text, "wait", RegistryLimits.WaitSecondsMax);

    /// <summary>Zero without a value.</summary>
    internal static TimeSpan Duration(string? text, string field, int secondsMax)
    {
        if (string.IsNullOrEmpty(text))
        {
            return TimeSpan.Zero;
        }

        return DurationText.TryParseOrSeconds(text, TimeSpan.FromSeconds(secondsMax), out var time)
            ? time
            : throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                $"'{ConfigNames.Shorten(text)}' is not a valid duration.",
                field,
                $"Write it as 30s or 500ms, at most {secondsMax}s."
            );
    }
}
