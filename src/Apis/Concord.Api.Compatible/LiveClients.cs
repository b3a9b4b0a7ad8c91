using Concord.Registry.Model;
using Concord.Registry.Planning;
using Concord.Registry.Views;
using Concord.Store;

namespace Concord.Api.Compatible;

/// <summary>
/// The rule for clients that register once and then only show that they live: if nobody keeps their instance any more,
/// they are told to register again. An instance that another process keeps is left alone, so two processes with one
/// address never evict each other in a loop.
/// </summary>
internal static class LiveClients
{
    /// <summary>The reason of an instance whose connection has closed. This text is stored.</summary>
    public const string ConnectionBroke = "the connection of the instance broke";

    /// <summary>False if the instance is gone, or if the process that registered it last is.</summary>
    public static bool IsKept(this RegistryInstance? instance) =>
        instance is { IsExpired: false, Record: not { State: InstanceState.Critical, Reason: ConnectionBroke } };

    /// <summary>A request of another process must neither renew nor remove such an instance.</summary>
    public static bool IsKeptByStream(this RegistryInstance? instance, RegistryState state) =>
        instance.IsKept() && StreamOwnership.IsOnStream(state, instance!);

    /// <summary>Handles a heartbeat. False if its client has to register again.</summary>
    public static async Task<bool> TryRenewAsync(
        this AdapterRegistry registry,
        RequestContext request,
        RegistryInstance known
    )
    {
        if (!known.Record.NeedsRenewal)
        {
            return true;
        }

        // The lease of a stream also keeps its other instances, which must end with their own process.
        var state = registry.Store(request).State();
        if (StreamOwnership.IsOnStream(state, known))
        {
            state.RequireRegister(known.Service, known.Id);
            return known.IsKept();
        }

        try
        {
            await registry.Writer(request).RenewAsync(known.Service, known.Id, 0, request.Cancellation);
            return true;
        }
        catch (RegistryException e)
            when (e.Error.Code is RegistryErrorCode.Expired or RegistryErrorCode.UnknownInstance)
        {
            return false;
        }
    }
}
