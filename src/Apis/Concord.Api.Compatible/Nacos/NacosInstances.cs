using Concord.Registry.Model;
using Concord.Registry.Streams;
using Concord.Store;

namespace Concord.Api.Compatible.Nacos;

/// <summary>The ephemeral instances of one connection, which are those of a registration stream. Thread-safe.</summary>
internal sealed class NacosInstances(AdapterRegistry registry, StreamServices services) : IAsyncDisposable
{
    /// <summary>As long as Nacos keeps a silent instance. A client needs some seconds to find another member.</summary>
    private const int TtlSeconds = 30;

    /// <summary>A client whose proxy has dropped its connection registers again within three seconds.</summary>
    private static readonly TimeSpan ReconnectTime = TimeSpan.FromSeconds(4);

    private readonly SemaphoreSlim _writing = new(1, 1);
    private readonly Dictionary<(string Service, string Id), string> _scopes = [];
    private InstanceHolder? _holder;
    private string? _user;
    private bool _isClosed;

    /// <summary>Makes these the connection's instances of a service.</summary>
    public async Task ReplaceAsync(NacosCall call, NacosService service, NacosInstance?[] wanted)
    {
        await _writing.WaitAsync(call.Context.Cancellation);
        try
        {
            var (holder, store) = (HolderFor(call), registry.Store(call.Context));
            var state = await store.ReadAsync(call.Context.Cancellation);

            // An invalid instance must not leave half of a batch.
            Array.ForEach(wanted, one => service.RegistrationOf(one, state));
            var former = _scopes.Where(one => one.Value == service.Scope).Select(static one => one.Key.Id).ToHashSet();
            foreach (var instance in wanted)
            {
                // An id depends on the instances before it. A write that its call had cancelled could commit without
                // the holder's knowledge.
                var registration = service.RegistrationOf(instance, store.State());
                await holder.PutAsync(registration, 0, TtlSeconds, CancellationToken.None);
                _scopes[(service.Service, registration.Id)] = service.Scope;
                former.Remove(registration.Id);
            }

            foreach (var id in former)
            {
                await RemoveAsync(holder, service.Service, id);
            }
        }
        finally
        {
            _writing.Release();
        }
    }

    /// <summary>False if the client has to register again.</summary>
    public async Task<bool> RenewAsync(CancellationToken cancellation)
    {
        if (_holder is not { } holder)
        {
            return true;
        }

        try
        {
            await holder.RemoveForbiddenAsync(static _ => { }, cancellation);
            return await holder.RenewAsync()
                && holder.FindLosses().All(static loss => loss.Reason.Code != RegistryErrorCode.Expired);
        }
        catch (StoreException e) when (e.Failure != StoreFailure.Stopped)
        {
            // The lease outlasts several attempts, and a member without a leader ends its streams.
            return true;
        }
    }

    /// <summary>Makes the instances critical, except those that another connection has registered meanwhile.</summary>
    public async Task LoseAsync(CancellationToken stopping)
    {
        if (_holder is { Count: > 0 } holder)
        {
            await Task.Delay(ReconnectTime, services.Time, stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!stopping.IsCancellationRequested && !services.Grace.IsOverloaded)
            {
                await holder.LoseAsync("the connection of the instance broke", stopping);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _writing.WaitAsync();
        _isClosed = true;
        _holder?.Dispose();
        _writing.Release();
    }

    private InstanceHolder HolderFor(NacosCall call)
    {
        services.Store.Require(Feature.AdapterRegistration);
        if (_isClosed || (_holder is not null && _user != call.Context.Caller?.User))
        {
            throw new StoreException(StoreFailure.Stopped, "The stream has ended, or belongs to another user.");
        }

        _user = call.Context.Caller?.User;
        return _holder ??= new(registry.Writer(call.Connection.Extend(call.Context)), services);
    }

    private async Task RemoveAsync(InstanceHolder holder, string service, string id)
    {
        try
        {
            await holder.RemoveAsync(service, id, CancellationToken.None);
        }
        catch (RegistryException e)
            when (e.Error.Code is RegistryErrorCode.UnknownInstance or RegistryErrorCode.Superseded)
        {
            // An operator has removed it, or it belongs to a newer connection.
        }

        _scopes.Remove((service, id));
    }
}
