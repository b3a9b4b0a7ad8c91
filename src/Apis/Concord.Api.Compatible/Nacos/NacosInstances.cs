using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Streams;
using Concord.Registry.Views;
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

    /// <summary>What the client believes to be registered, by service scope and id. The holder may have less.</summary>
    private readonly Dictionary<string, Dictionary<string, Believed>> _believed = [];
    private InstanceHolder? _holder;

    /// <summary>Has the rights of the holder.</summary>
    private RegistryStore? _store;
    private volatile bool _isClosed;

    /// <summary>Makes these the connection's instances of a service.</summary>
    public async Task ReplaceAsync(NacosCall call, NacosService service, NacosInstance?[] wanted)
    {
        await _writing.WaitAsync(call.Context.Cancellation);
        try
        {
            var (holder, store) = (HolderFor(call), registry.Store(call.Context));
            var state = await store.ReadAsync(call.Context.Cancellation);

            // An invalid instance must not leave half of a batch.
            var addresses = Array.ConvertAll(wanted, one => Believed.Of(service.RegistrationOf(one, state)));
            var believed = _believed.GetValueOrDefault(service.Scope) ?? [];
            var (former, repeats) = (believed.Keys.ToHashSet(), new Dictionary<Believed, int>());
            foreach (var (instance, address) in wanted.Zip(addresses))
            {
                // Dubbo repeats an address for each protocol of its port.
                repeats[address] = repeats.GetValueOrDefault(address) + 1;

                // An id depends on the instances before it. A write that its call had cancelled could commit without
                // the holder's knowledge.
                var registration = service.RegistrationOf(instance, store.State(), repeats[address]);
                await holder.PutAsync(registration, 0, TtlSeconds, CancellationToken.None);
                former.Remove(registration.Id);
                believed[registration.Id] = Believed.Of(registration);
                _believed[service.Scope] = believed;
            }

            foreach (var id in former)
            {
                await RemoveAsync(holder, service.Service, id);
                believed.Remove(id);
            }

            if (believed.Count == 0)
            {
                _believed.Remove(service.Scope);
            }
        }
        finally
        {
            _writing.Release();
        }
    }

    /// <summary>
    /// False if the client has to register again (<see cref="LiveClients"/>). The server does not do that in its place,
    /// because the process behind a silent connection may have gone.
    /// </summary>
    public async Task<bool> RenewAsync(CancellationToken cancellation)
    {
        if (_holder is not { } holder)
        {
            return true;
        }

        try
        {
            await holder.RemoveForbiddenAsync(static _ => { }, cancellation);
            return !_isClosed
                && await holder.RenewAsync()
                && holder.FindLosses().All(static loss => loss.Reason.Code != RegistryErrorCode.Expired)
                && !await MissesAnyAsync(holder, cancellation);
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
                await holder.LoseAsync(LiveClients.ConnectionBroke, stopping);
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

        // The user changes with access control. The client then needs a new stream, which the next renewal causes.
        _isClosed |= _store is not null && _store.User != (call.Context.Caller?.User ?? "");
        if (_isClosed)
        {
            throw new StoreException(StoreFailure.Stopped, "The stream has ended, or belongs to another user.");
        }

        if (_holder is null)
        {
            var lasting = call.Connection.Extend(call.Context);
            _store = registry.Store(lasting);
            _holder = new(registry.Writer(lasting), services);
        }

        return _holder;
    }

    private async ValueTask<bool> MissesAnyAsync(InstanceHolder holder, CancellationToken cancellation)
    {
        // Renewals must not wait for a long batch. The next one looks again.
        if (!await _writing.WaitAsync(0, cancellation))
        {
            return false;
        }

        try
        {
            foreach (var ofService in _believed.Values)
            {
                foreach (var one in ofService.Values)
                {
                    if (!holder.Holds(one.Service, one.Id) && one.CanReturn(_store!.State()))
                    {
                        return true;
                    }
                }
            }

            return false;
        }
        finally
        {
            _writing.Release();
        }
    }

    private static async Task RemoveAsync(InstanceHolder holder, string service, string id)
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
    }

    private readonly record struct Believed(string Service, string Id, string Environment, string? Scope)
    {
        public static Believed Of(Registration one) => new(one.Service, one.Id, one.Environment, one.Source?.Scope);

        /// <summary>The client may register the instance, and no other process keeps it.</summary>
        public bool CanReturn(RegistryState state)
        {
            var known = state.Instance(Service, Id);
            var isOfOtherScope = known?.Record.Source is { Api: NacosService.Api, Scope: { } scope } && scope != Scope;
            return (isOfOtherScope || !known.IsKept()) && state.Rights.MayRegister(Service, Id, Environment);
        }
    }
}
