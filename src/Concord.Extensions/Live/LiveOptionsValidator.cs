using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Concord.Extensions.Following;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Concord.Extensions.Live;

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
    private readonly ConcurrentDictionary<Type, ReadSet> _kept = [];
    private readonly HashSet<ConfigFollower> _followers = [];
    private readonly Lock _gate = new();
    private volatile bool _attached;

    public ILogger Log => _log;

    public IConfiguration Configuration => configuration;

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

    /// <summary>Notes that <see cref="IOptions{TOptions}"/> keeps an object with these reads.</summary>
    public void Keep(Type type, ReadSet reads) => reads.NoteKept(_kept.GetOrAdd(type, reads));

    /// <summary>
    /// A later copy of a kept object shows which further keys it would read, such as new items of a list.
    /// </summary>
    public void NoteCopy(Type type, string name, ReadSet reads)
    {
        if (name.Length == 0 && _kept.TryGetValue(type, out var first))
        {
            reads.NoteKept(first);
        }
    }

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
            if (before is null)
            {
                faults.Add($"{OptionsFault.NameOf(type, name)}: {OptionsFault.Describe(error)}");
            }
            else if (candidate.Snapshot is not { IsProposed: true })
            {
                ExtensionsLog.OptionsAlreadyBroken(_log, OptionsFault.NameOf(type, name), OptionsFault.Describe(error));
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
