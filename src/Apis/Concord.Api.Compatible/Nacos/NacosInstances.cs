using Concord.Mvcc;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Planning;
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
    /// <param name="leaving">The instance that a deregistration names.</param>
    public async Task ReplaceAsync(
        NacosCall call,
        NacosService service,
        NacosInstance?[] wanted,
        NacosInstance? leaving
    )
    {
        await _writing.WaitAsync(call.Context.Cancellation);
        try
        {
            var holder = HolderFor(call);
            var state = await registry.Store(call.Context).ReadAsync(call.Context.Cancellation);
            var former = _believed.GetValueOrDefault(service.Scope)?.Keys;
            if (former is null && leaving is not null)
            {
                await RemoveFormerAsync(call.Context, service, leaving, state);
                return;
            }

            var registrations = service.RegistrationsOf(wanted, state);
            string[] unwanted = [.. former?.Except(registrations.Select(static one => one.Id)) ?? []];
            await WriteAsync(holder, state, service, registrations, unwanted);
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

    private async Task WriteAsync(
        InstanceHolder holder,
        RegistryState state,
        NacosService service,
        Registration[] wanted,
        string[] unwanted
    )
    {
        try
        {
            await holder.ReplaceAsync(state, service.Service, wanted, unwanted, TtlSeconds);
        }
        catch (StoreException e)
            when (e.Failure == StoreFailure.RequestTooLarge && Math.Max(wanted.Length, unwanted.Length) > 1)
        {
            // An engine takes less in one write than a client can send.
            var (put, removed) = (wanted.Length / 2, unwanted.Length / 2);
            await WriteAsync(holder, state, service, wanted[..put], unwanted[..removed]);
            await WriteAsync(holder, state, service, wanted[put..], unwanted[removed..]);
            return;
        }

        var believed = _believed[service.Scope] = _believed.GetValueOrDefault(service.Scope) ?? [];
        Array.ForEach(wanted, one => believed[one.Id] = Believed.Of(one));
        Array.ForEach(unwanted, id => believed.Remove(id));
        if (believed.Count == 0)
        {
            _believed.Remove(service.Scope);
        }
    }

    /// <summary>
    /// A client repeats its registrations some seconds after it has connected again. If it deregisters before that, it
    /// means the instances that its former connection has of this service.
    /// </summary>
    private async Task RemoveFormerAsync(
        RequestContext request,
        NacosService service,
        NacosInstance leaving,
        RegistryState state
    )
    {
        var known = service.Find(leaving, state);
        state.RequireRegister(service.Service, known?.Id ?? service.RegistrationOf(leaving, state).Id);
        if (known is not null && StreamOwnership.IsOnStream(state, known))
        {
            var all = state
                .Instances(service.Service)
                .Where(one => one.Lease == known.Lease && service.Group.Has(one, service.Scope));
            var batch = new InstanceBatch(
                service.Service,
                [],
                [.. all.Select(static one => (one.Id, one.Record.Generation))]
            );
            await registry.Writer(request).WriteAsync(batch, LeaseId.None, TtlSeconds, request.Cancellation);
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
