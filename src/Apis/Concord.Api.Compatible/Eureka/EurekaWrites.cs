using System.Globalization;
using Concord.Http;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Store;

namespace Concord.Api.Compatible.Eureka;

/// <summary>The calls that change an instance. Each concerns only the environment of its path.</summary>
internal sealed class EurekaWrites(AdapterRegistry registry)
{
    public async Task RegisterAsync(HttpContext http)
    {
        var sent = await http.ReadBodyAsync(body => EurekaRegistration.ReadAsync(body, http.RequestAborted));
        if (!sent.App.Equals(http.PathPart("app"), StringComparison.OrdinalIgnoreCase))
        {
            throw AdapterErrors.Invalid("Mismatched appName.", "app", "Name the same application in path and body.");
        }

        var identity = EurekaRegistration.Identity(sent.App, sent.InstanceId, EurekaApi.EnvironmentOf(http, registry));
        try
        {
            await RegisterAsync(http.Context(), sent, identity);
        }
        catch (RegistryException e) when (e.Error.Code == RegistryErrorCode.Contention)
        {
            // Another environment has just taken the plain id. The second attempt gets the one with the scope.
            await RegisterAsync(http.Context(), sent, identity);
        }

        http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    /// <summary>The answer 404 makes a client register again.</summary>
    public async Task RenewAsync(HttpContext http)
    {
        var (known, _) = await FindAsync(http, isOwn: true);
        if (
            long.TryParse(http.Request.Query["lastDirtyTimestamp"], CultureInfo.InvariantCulture, out var changed)
            && changed > EurekaInstance.Of(known)?.LastDirtyTimestamp
        )
        {
            throw EurekaApi.Unknown("version of the instance");
        }

        if (!await registry.TryRenewAsync(http.Context(), known))
        {
            throw EurekaApi.Unknown("lease");
        }
    }

    public async Task DeregisterAsync(HttpContext http) =>
        await registry.DeregisterAsync(http.Context(), (await FindAsync(http)).Instance);

    /// <summary>
    /// An override that takes the instance out of service is a maintenance. One to UP is kept in the registration,
    /// where it replaces the status that the instance has reported.
    /// </summary>
    public async Task OverrideAsync(HttpContext http)
    {
        var isEnd = HttpMethods.IsDelete(http.Request.Method);
        var status = http.Request.Query["value"].ToString().ToUpperInvariant();
        var isOut = !isEnd && EurekaInstance.StateOf(status) != InstanceState.Passing;
        var (known, rights) = await FindAsync(http);
        var reason = EurekaInstance.OverrideReason + (isEnd ? EurekaInstance.Up : status);
        await registry.MaintainAsync(http.Context(), known, isOut, reason, mayBeOwn: true);
        if (
            isOut
            || known.IsExpired
            || !rights.MayRegister(known.Service, known.Id, known.Environment)
            || EurekaInstance.SentBy(known) is not { } sent
        )
        {
            return;
        }

        if (!isEnd && !known.Record.State.IsHealthy())
        {
            await ContinueAsync(http.Context(), known, sent with { OverriddenStatus = EurekaInstance.Up }, isUp: true);
            await registry
                .Writer(http.Context())
                .SetDrainAsync(known.Service, known.Id, enabled: false, reason, dryRun: false, http.RequestAborted);
        }
        else if (isEnd && (sent.OverriddenStatus == EurekaInstance.Up || known.BoundMaintenanceRevision > 0))
        {
            var plain = sent with { OverriddenStatus = EurekaInstance.Unknown };
            await ContinueAsync(http.Context(), known, plain, isUp: status == EurekaInstance.Up);
        }
    }

    private async Task RegisterAsync(RequestContext request, EurekaInstance sent, ForeignIdentity identity)
    {
        var state = await registry.Store(request).ReadAsync(request.Cancellation);
        if (identity.FindIn(state) is { } known && EurekaInstance.SentBy(known) is { } earlier)
        {
            sent = sent with { OverriddenStatus = earlier.OverriddenStatus };
        }

        var registration = sent.ToRegistration(identity.Environment) with { Id = identity.IdIn(state) };
        await registry.RegisterAsync(request, registration, sent.LeaseInfo.DurationInSecs);
    }

    /// <summary>Writes a registration again, unless it has been replaced or removed.</summary>
    private async Task ContinueAsync(RequestContext request, RegistryInstance known, EurekaInstance sent, bool isUp)
    {
        var registration = sent.ToRegistration(known.Environment) with { Id = known.Id };
        await registry
            .Writer(request)
            .RegisterAsync(
                isUp ? registration with { State = InstanceState.Passing } : registration,
                known.Record.Generation,
                sent.LeaseInfo.DurationInSecs,
                request.Cancellation
            );
    }

    /// <summary>For a write, which checks its own right. An instance that the caller may not know is unknown.</summary>
    private async Task<(RegistryInstance Instance, RegistryRights Rights)> FindAsync(
        HttpContext http,
        bool isOwn = false
    )
    {
        var environment = EurekaApi.EnvironmentOf(http, registry);
        var state = await registry.Store(http.Context()).ReadAsync(http.RequestAborted);
        var identity = EurekaRegistration.Identity(http.PathPart("app"), http.PathPart("id"), environment);

        // Without an environment, an operator's list has the instances of all. A heartbeat never means those.
        var found = identity.FindIn(state)
            ?? (
                isOwn || environment.Length > 0 || http.PathPart("env").Length > 0
                    ? null
                    : state.Instance(identity.Service, ForeignIdentity.IdOf(identity.Id))
            );
        return
            found is { } known && (environment.Length == 0 || known.Serves(environment)) && state.Rights.MayKnow(known)
            ? (known, state.Rights)
            : throw EurekaApi.Unknown("instance");
    }
}
