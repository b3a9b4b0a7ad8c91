using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Concord.Extensions.References;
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
    /// <summary>
    /// The limit applies to each release. A listener that always reloads the configuration would overflow the stack.
    /// </summary>
    private const int AnnouncementsMax = 16;

    /// <summary>The names that this thread makes again. A logger that reads them must get the cached ones.</summary>
    [ThreadStatic]
    private static Stack<string>? _making;

    private readonly IOptionsFactory<T> _factory;
    private readonly IOptionsMonitorCache<T> _cache;
    private readonly LiveOptionsValidator _validator;
    private readonly List<IDisposable> _registrations = [];
    private readonly Source[] _sources;
    private readonly HashSet<string> _names;
    private readonly ConcurrentDictionary<string, bool> _made = new(StringComparer.Ordinal);
    private event Action<T, string?>? Listeners;

    public LiveOptionsMonitor(
        IOptionsFactory<T> factory,
        IEnumerable<IOptionsChangeTokenSource<T>> sources,
        IOptionsMonitorCache<T> cache,
        LiveOptionsValidator validator
    )
    {
        _factory = factory;
        _cache = cache;
        _validator = validator;
        _sources = [.. sources.Select(static source => new Source(source))];
        _names = [.. _sources.Select(static source => source.Name)];
        foreach (var source in _sources)
        {
            _registrations.Add(source.Follow(Refresh));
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

        // Monitors learn of a change one by one. Options that are made from these would keep the old values.
        if (ReadScope.IsRecording && AwaitsRefresh(name) && TryMakeAgain(name) is { } newer)
        {
            return newer;
        }

        try
        {
            return _cache.GetOrAdd(name, () =>
            {
                var options = _factory.Create(name);
                _made.TryAdd(name, true);
                return options;
            });
        }
        finally
        {
            // Options that are made from these options depend on the same settings, also if they are invalid.
            if (ReadScope.IsRecording && _validator.ReadsOf(typeof(T), name) is { } reads)
            {
                ReadScope.NoteReadsOf(reads);
            }
        }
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
            ExtensionsLog.OptionsNotMade(_validator.Log, error, OptionsFault.NameOf(typeof(T), name));
        }
    }

    /// <summary>False if the present thread announces a release that does not affect these options.</summary>
    private bool IsAffected(string name) =>
        ReadScope.CurrentReload is not { IsAlone: true } reload
        || _validator.ReadsOf(typeof(T), name) is not { } reads
        || reload.Touches(reads);

    private bool AwaitsRefresh(string name) =>
        _making?.Contains(name) != true
        && _validator.ReadsOf(typeof(T), name) is not null
        && _sources.Any(source =>
            source.Name == name
            && source.UnhandledChange is { } change
            && (ReadScope.CurrentReload?.HasCaused(change) != true || IsAffected(name))
        );

    private T? TryMakeAgain(string name)
    {
        (_making ??= []).Push(name);
        try
        {
            return _factory.Create(name);
        }
        catch (Exception error)
        {
            ExtensionsLog.OptionsKept(_validator.Log, error, OptionsFault.NameOf(typeof(T), name));
            return null;
        }
        finally
        {
            _making.Pop();
        }
    }

    private void Refresh(string name)
    {
        var reload = ReadScope.CurrentReload;
        var times = reload?.Count(this, name);
        if ((reload is { IsAlone: true } && times > 1) || !IsAffected(name))
        {
            return;
        }

        if (Listeners is null && !_made.ContainsKey(name))
        {
            // Another thread may be making them from the old values now. The next reader makes them again.
            _cache.TryRemove(name);
            return;
        }

        if (TryMakeAgain(name) is not { } options)
        {
            return;
        }

        _cache.TryRemove(name);
        _cache.TryAdd(name, options);
        _made.TryAdd(name, true);
        if (reload is null)
        {
            Announce(options, name);
        }
        else if (times <= AnnouncementsMax)
        {
            reload.RunListeners(() => Announce(options, name));
        }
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
                ExtensionsLog.OptionsHandlerFailed(
                    _validator.Log,
                    WithheldMessages.OfListener(error, _validator.Followers),
                    OptionsFault.NameOf(typeof(T), name)
                );
            }
        }
    }

    private sealed class Source(IOptionsChangeTokenSource<T> tokens)
    {
        private volatile IChangeToken? _newest;
        private volatile IChangeToken? _sinceRefresh;

        public string Name { get; } = tokens.Name ?? Options.DefaultName;

        public IChangeToken? UnhandledChange => _sinceRefresh is { HasChanged: true } token ? token : null;

        public IDisposable Follow(Action<string> refresh) => ChangeToken.OnChange(Next, () =>
            {
                refresh(Name);
                _sinceRefresh = _newest;
            });

        /// <summary>.NET asks for the next token before it announces a change.</summary>
        private IChangeToken Next()
        {
            var token = _newest = tokens.GetChangeToken();
            _sinceRefresh ??= token;
            return token;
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
    LiveOptionsValidator validator
) : IOptionsFactory<T>
    where T : class
{
    private readonly OptionsFactory<T> _inner = new(setups, postConfigures, validations);

    public T Create(string name)
    {
        validator.Attach();
        var (options, error) = Make(name, out var reads);
        validator.NoteCopy(typeof(T), name, reads);
        if (!ReadScope.IsJudging)
        {
            validator.Remember<T>(name, reads);
            if (error is not null && validator.TryFallBack<T>(name, error))
            {
                (options, error) = Make(name, out _);
            }
        }

        if (error is not null)
        {
            System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw(error);
        }

        return options;
    }

    private (T Options, Exception? Error) Make(string name, out ReadSet reads)
    {
        reads = new();
        var (options, error) = ReadScope.Record(reads, () => _inner.Create(name));
        return (
            options,
            error is null ? null : WithheldMessages.OfOptions(error, typeof(T), name, reads, validator.Followers)
        );
    }
}
