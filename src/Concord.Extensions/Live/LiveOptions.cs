using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Concord.Extensions.Following;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;

namespace Concord.Extensions.Live;

/// <summary>
/// <see cref="IOptionsMonitor{TOptions}"/> that announces a change from Concord once, and only if it concerns the
/// options. If options cannot be made from changed settings, it keeps the last good value, also for changes of other
/// sources.
/// </summary>
internal sealed class LiveOptionsMonitor<
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T
> : IOptionsMonitor<T>, IDisposable
    where T : class
{
    private readonly IOptionsFactory<T> _factory;
    private readonly IOptionsMonitorCache<T> _cache;
    private readonly LiveOptionsValidator _judge;
    private readonly List<IDisposable> _registrations = [];
    private readonly HashSet<string> _names;
    private readonly ConcurrentDictionary<string, bool> _made = new(StringComparer.Ordinal);
    private event Action<T, string?>? Listeners;

    public LiveOptionsMonitor(
        IOptionsFactory<T> factory,
        IEnumerable<IOptionsChangeTokenSource<T>> sources,
        IOptionsMonitorCache<T> cache,
        LiveOptionsValidator judge
    )
    {
        _factory = factory;
        _cache = cache;
        _judge = judge;
        IOptionsChangeTokenSource<T>[] all = [.. sources];
        _names = [.. all.Select(source => source.Name ?? Options.DefaultName)];
        foreach (var source in all)
        {
            _registrations.Add(
                ChangeToken.OnChange(source.GetChangeToken, Refresh, source.Name ?? Options.DefaultName)
            );
        }
    }

    public T CurrentValue => Get(Options.DefaultName);

    public T Get(string? name)
    {
        name ??= Options.DefaultName;
        // A validator that reads other options sees the same new settings. They must not get into the cache.
        if (ReadScope.IsJudging)
        {
            return _factory.Create(name);
        }

        var value = _cache.GetOrAdd(name, () =>
        {
            var options = _factory.Create(name);
            _made.TryAdd(name, true);
            return options;
        });
        // Options that are made from these options depend on the same settings.
        if (ReadScope.IsRecording && _judge.ReadsOf(typeof(T), name) is { } reads)
        {
            ReadScope.NoteReadsOf(reads);
        }

        return value;
    }

    public IDisposable OnChange(Action<T, string?> listener)
    {
        // Creating the options once shows which settings they read. From then on, each new release is validated with
        // them.
        foreach (var name in _names.Where(name => !_made.ContainsKey(name)))
        {
            TryMake(name);
        }

        Listeners += listener;
        return new Registration(() => Listeners -= listener);
    }

    public void Dispose()
    {
        foreach (var registration in _registrations)
        {
            registration.Dispose();
        }
    }

    private void TryMake(string name)
    {
        try
        {
            Get(name);
        }
        catch (Exception error)
        {
            // The listener may be waiting for the change that makes the options valid, so this is not an error.
            ExtensionsLog.OptionsNotMade(_judge.Log, error, OptionsFault.NameOf(typeof(T), name));
        }
    }

    private void Refresh(string name)
    {
        if (
            ReadScope.CurrentReload is { } reload
            && (
                !reload.IsFirstFor(this, name) || _judge.ReadsOf(typeof(T), name) is { } reads && !reload.Touches(reads)
            )
        )
        {
            return;
        }

        if (Listeners is null && !_made.ContainsKey(name))
        {
            // Another thread may be making them from the old values now. The next reader makes them again.
            _cache.TryRemove(name);
            return;
        }

        T options;
        try
        {
            options = _factory.Create(name);
        }
        catch (Exception error)
        {
            ExtensionsLog.OptionsKept(_judge.Log, error, OptionsFault.NameOf(typeof(T), name));
            return;
        }

        _cache.TryRemove(name);
        _cache.TryAdd(name, options);
        _made.TryAdd(name, true);
        Announce(options, name);
    }

    private void Announce(T options, string name)
    {
        foreach (var listener in Delegate.EnumerateInvocationList(Listeners))
        {
            try
            {
                listener(options, name);
            }
            catch (Exception error)
            {
                ExtensionsLog.OptionsHandlerFailed(_judge.Log, error, OptionsFault.NameOf(typeof(T), name));
            }
        }
    }

    private sealed class Registration(Action end) : IDisposable
    {
        public void Dispose() => end();
    }
}

/// <summary>
/// Makes options as the framework does, and notes what they read from Concord. IOptions, IOptionsSnapshot and
/// IOptionsMonitor all get their objects here, so <see cref="LiveOptionsValidator"/> knows everything that a service
/// uses.
/// </summary>
internal sealed class LiveOptionsFactory<
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T
>(
    IEnumerable<IConfigureOptions<T>> setups,
    IEnumerable<IPostConfigureOptions<T>> postConfigures,
    IEnumerable<IValidateOptions<T>> validations,
    LiveOptionsValidator judge
) : IOptionsFactory<T>
    where T : class
{
    private readonly OptionsFactory<T> _inner = new(setups, postConfigures, validations);

    public T Create(string name)
    {
        if (ReadScope.IsJudging)
        {
            return _inner.Create(name);
        }

        judge.Attach();
        var reads = new ReadSet();
        var (options, error) = ReadScope.Record(reads, () => _inner.Create(name));
        judge.Remember<T>(name, reads);
        if (error is null)
        {
            return options;
        }

        if (!judge.TryFallBack<T>(name, error))
        {
            System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw(error);
        }

        return _inner.Create(name);
    }
}

/// <summary>
/// Checks new settings before they are used. It knows every options object of this host, and what each has read from
/// Concord. It makes the objects that a change concerns once more, from the new settings. If one cannot be made,
/// because a value does not bind or a validator refuses it, the settings are rejected before anybody else has seen
/// them.
/// </summary>
internal sealed class LiveOptionsValidator(IConfiguration configuration, IServiceScopeFactory scopes) : IDisposable
{
    // This is not the logger of the container: making that one needs options, and making options needs this class.
    private readonly ILogger _log = FollowerPool.Log.CreateLogger("Concord.Options");
    private readonly ConcurrentDictionary<(Type Type, string Name), Watched> _watched = [];
    private readonly HashSet<ConfigFollower> _followers = [];
    private readonly Lock _gate = new();
    private volatile bool _attached;

    public ILogger Log => _log;

    public IReadOnlyList<ConfigFollower> Followers
    {
        get
        {
            lock (_gate)
            {
                return [.. _followers];
            }
        }
    }

    /// <summary>Finds the followers in the configuration of this host. It may be called often.</summary>
    public void Attach(bool again = false)
    {
        if (_attached && !again)
        {
            return;
        }

        lock (_gate)
        {
            foreach (var follower in FollowersOf(configuration))
            {
                if (_followers.Add(follower))
                {
                    follower.Add(this);
                }
            }

            _attached = true;
        }
    }

    /// <summary>Remembers what an options object read, to know which changes concern it.</summary>
    public void Remember<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T>(
        string name,
        ReadSet reads
    )
        where T : class =>
        _watched.AddOrUpdate(
            (typeof(T), name),
            static (key, state) => new Watched(state.reads, () => state.judge.Make<T>(key.Name)),
            static (_, watched, state) => watched with { Reads = state.reads },
            (judge: this, reads)
        );

    /// <summary>What the object last read; null if it was never made.</summary>
    public ReadSet? ReadsOf(Type type, string name) =>
        _watched.TryGetValue((type, name), out var watched) ? watched.Reads : null;

    /// <summary>Adds the reasons for rejecting the new settings.</summary>
    public void Judge(
        ConfigFollower follower,
        FollowedData candidate,
        IReadOnlySet<string> changed,
        List<string> faults
    )
    {
        foreach (var ((type, name), watched) in _watched.OrderBy(entry => (entry.Key.Type.FullName, entry.Key.Name)))
        {
            if (!watched.Reads.IsTouchedBy(follower, changed))
            {
                continue;
            }

            Exception? error = null;
            ReadScope.WithCandidate(follower, candidate, () => error = Try(watched.Make));
            if (error is null)
            {
                continue;
            }
            // If an object cannot be made from the present settings either, that is not a reason to reject the new
            // ones.
            Exception? before = null;
            ReadScope.WithCandidate(follower, follower.Data, () => before = Try(watched.Make));
            if (before is not null)
            {
                ExtensionsLog.OptionsAlreadyBroken(_log, OptionsFault.NameOf(type, name), OptionsFault.Describe(error));
            }
            else
            {
                faults.Add($"{OptionsFault.NameOf(type, name)}: {OptionsFault.Describe(error)}");
            }
        }
    }

    /// <summary>
    /// Used during the start. True if this object can be made after a return to the last known good file. See
    /// <see cref="ConfigFollower.TryFallBack"/>.
    /// </summary>
    public bool TryFallBack<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T
    >(string name, Exception error)
        where T : class
    {
        var reason = $"{OptionsFault.NameOf(typeof(T), name)}: {OptionsFault.Describe(error)}";
        foreach (var follower in Followers)
        {
            if (follower.TryFallBack(() => Try(() => Make<T>(name)) is null, reason))
            {
                return true;
            }
        }

        return false;
    }

    public void Dispose()
    {
        foreach (var follower in Followers)
        {
            follower.Remove(this);
        }
    }

    private void Make<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T>(
        string name
    )
        where T : class
    {
        using var scope = scopes.CreateScope();
        scope.ServiceProvider.GetRequiredService<IOptionsFactory<T>>().Create(name);
    }

    private static Exception? Try(Action make)
    {
        try
        {
            make();
            return null;
        }
        catch (Exception error)
        {
            return error;
        }
    }

    private static IEnumerable<ConfigFollower> FollowersOf(IConfiguration configuration)
    {
        if (configuration is not IConfigurationRoot root)
        {
            return [];
        }

        return root.Providers.SelectMany(provider =>
            provider switch
            {
                ConcordConfigurationProvider { Follower: { } follower } => [follower],
                ChainedConfigurationProvider chained => FollowersOf(chained.Configuration),
                _ => [],
            }
        );
    }

    private sealed record Watched(ReadSet Reads, Action Make);
}

/// <summary>Describes faults of options for people who read them on the server.</summary>
internal static class OptionsFault
{
    public static string NameOf(Type type, string name) => name.Length == 0 ? type.Name : $"{type.Name} '{name}'";

    public static string Describe(Exception error) =>
        error switch
        {
            OptionsValidationException validation => string.Join(" ", validation.Failures),
            // The exception of the binder names the key and the type. Its inner exception has the reason.
            { InnerException: { } inner } when !error.Message.Contains(inner.Message, StringComparison.Ordinal) =>
                $"{error.Message} {Describe(inner)}",
            _ => error.Message,
        };
}
