using System.Text.Json;
using Concord.Admission;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Rollouts;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;
using Concord.Regions.Rollouts;
using Concord.Store;

namespace Concord.Regions;

/// <summary>
/// Releases for all regions. One region publishes, and the others publish the same documents as soon as they can be
/// reached. A region that is cut off keeps serving its current release.
/// </summary>
public sealed class SharedReleases(
    RegionDirectory regions,
    GlobalValues values,
    ConfigStore configs,
    ChangePipeline pipeline,
    IStore store,
    TimeProvider time,
    ILoggerFactory logging
)
{
    private readonly RegionLog _log = new(logging.CreateLogger<SharedReleases>());

    /// <summary>How long to wait before a release that breaks a rule of this region is tried again.</summary>
    private static readonly TimeSpan RefusedPause = TimeSpan.FromMinutes(1);

    /// <summary>The same for one that waits for a rollout or another write. Its command waits too.</summary>
    private static readonly TimeSpan HeldPause = TimeSpan.FromSeconds(3);

    private readonly Dictionary<string, (RefusedRelease Release, long Time)> _refused = new(StringComparer.Ordinal);

    /// <summary>Makes what is published here the release of all regions.</summary>
    public async Task<Paxos.RegisterValue> SpreadAsync(
        string application,
        string environment,
        CancellationToken cancellation
    )
    {
        if (LoneRegion.Is(store.View))
        {
            throw new RegionRefusalException(
                "This region has left the others. Add one first: concord region add NAME URL --here NAME."
            );
        }

        using var permit = await configs
            .Admission.Scheduler(WorkClass.RegionRelease)
            .AcquireAsync(application, cancellation)
            .ConfigureAwait(false);

        // The call may wait for other regions, so it must not keep a view of the store.
        var (shared, content, noted, revision) = Prepare(
            await store.ReadAsync(cancellation).ConfigureAwait(false),
            application,
            environment
        );
        using var room = values.RequireRoom(RegionKeys.Releases + shared, content.Length);
        var (value, hasChanged) = await values
            .ChangeAsync(RegionKeys.Releases + shared, present => IsOvertakenBy(present) ? null : content, cancellation)
            .ConfigureAwait(false);
        try
        {
            if (hasChanged)
            {
                await WriteAsync(noted.Own(value.Version), cancellation).ConfigureAwait(false);
            }
        }
        catch (StoreException)
        {
            // FollowAsync recognizes the release and writes the note.
        }

        return value;

        // Another call may have spread a later state of this region while this one waited.
        bool IsOvertakenBy(Paxos.RegisterValue present) =>
            present.Version > 0
            && SharedRelease.Decode(present.Data.Span) is { } other
            && IsOwn(other)
            && other.Revision > revision;
    }

    /// <summary>What each region has done with the newest release for all regions.</summary>
    public async Task<GetSpreadResponse> ReportAsync(
        string application,
        string environment,
        CancellationToken cancellation
    )
    {
        var (target, version) = Newest(await store.ReadAsync(cancellation).ConfigureAwait(false));
        var parts = regions.List.Regions.Select(one =>
            SpreadReport.OfAsync(regions, one, target, version, cancellation)
        );
        return new() { Regions = { await Task.WhenAll(parts).ConfigureAwait(false) } };

        (string, long) Newest(KeySpaceView view)
        {
            var state = configs.State(view);
            var named = state.Spelled([ReleaseTarget.From(application, environment, "", [], null)])[0];
            var shared = SharedName(state, named.Application, named.Environment);
            return KnownValues.Get(view, RegionKeys.Releases + shared).Version is > 0 and var known
                ? (shared, known)
                : throw new ConfigException(
                    new ConfigError(
                        ConfigErrorCode.UnknownEnvironment,
                        $"{named} has no release for all regions.",
                        "application",
                        "Publish it with --all-regions."
                    )
                );
        }
    }

    /// <summary>
    /// Publishes what was released for all regions, each version once. So what is published here later stays.
    /// </summary>
    public async Task FollowAsync(CancellationToken cancellation)
    {
        var view = store.View;
        foreach (
            var key in KnownValues
                .Names(view)
                .Where(static key => key.StartsWith(RegionKeys.Releases, StringComparison.Ordinal))
        )
        {
            var target = key[RegionKeys.Releases.Length..];
            var value = KnownValues.Get(view, key);
            if (
                await FollowRolloutAsync(view, target, value.Version, cancellation).ConfigureAwait(false) is { } aborted
            )
            {
                Refuse(aborted);
            }
            else if (value.Version <= KnownValues.Number(view, RegionKeys.Followed + target))
            {
                _refused.Remove(target);
            }
            else if (!IsRefused(target, value.Version) && !Refused().Any(one => one.IsFinal && one.Target == target))
            {
                var noted = ReleaseNote.Read(view, target);
                if (await TryPublishAsync(target, value, noted, cancellation).ConfigureAwait(false) is { } refused)
                {
                    Refuse(refused);
                }
                else
                {
                    _refused.Remove(target);
                }
            }
        }
    }

    /// <summary>
    /// What <see cref="FollowAsync"/> could not publish, with the final refusals that earlier leaders have stored. The
    /// two methods must not run at the same time.
    /// </summary>
    internal IEnumerable<RefusedRelease> Refused() =>
        _refused
            .Values.Select(static one => one.Release)
            .Concat(RegionHealth.Read(store.View).Refused.Where(static one => one.IsFinal))
            .Where(one => one.Version == values.Known.Get(RegionKeys.Releases + one.Target).Version)
            .DistinctBy(static one => one.Target);

    private void Refuse(RefusedRelease refused)
    {
        if (_refused.GetValueOrDefault(refused.Target).Release != refused)
        {
            _log.Refused(refused.Target, refused.Reason);
        }

        _refused[refused.Target] = (refused, store.Time.GetTimestamp());
    }

    /// <summary>
    /// A later version ends the rollout of an earlier one. It may be a rollback, which changes nothing else here.
    /// </summary>
    /// <returns>Null unless this region has aborted the rollout of this version.</returns>
    private async Task<RefusedRelease?> FollowRolloutAsync(
        KeySpaceView view,
        string target,
        long version,
        CancellationToken cancellation
    )
    {
        if (SharedRollout.Read(view, target) is not { } noted)
        {
            return null;
        }

        var rollout = AdoptedRollouts.Find(configs.State(view), noted.Release);
        if (noted.Version == version && rollout is { State: not RolloutState.Completed })
        {
            return rollout.IsActive
                ? null
                : new(
                    target,
                    $"Its rollout {noted.Release} is aborted. {rollout.Reason} Publish it for all regions again.",
                    version
                );
        }

        if (rollout is { IsActive: true })
        {
            const string Reason = "A later release for all regions has replaced it.";
            await AdoptedRollouts.AbortAsync(configs, noted.Release, Reason, cancellation).ConfigureAwait(false);
        }

        await WriteAsync(SharedRollout.Delete(view, target), cancellation).ConfigureAwait(false);
        return null;
    }

    /// <summary>
    /// Regions may have different names for one environment. Two values have no order, so a region that catches up
    /// could publish the older one last. Therefore all regions use the shorter name. The longer one has its own value
    /// only if some region has both environments.
    /// </summary>
    internal static string SharedName(ConfigState state, string application, string environment)
    {
        var own = $"{application}/{environment}";
        return
            EnvironmentNames.Twin(environment) is { } twin
            && twin.Length < environment.Length
            && !state.Exists(application, twin)
            && KnownValues.Get(state.Store, RegionKeys.Releases + own).Version == 0
            ? $"{application}/{twin}"
            : own;
    }

    /// <returns>The shared name, the release, its note, and the revision of the store.</returns>
    private (string Shared, byte[] Content, ReleaseNote Noted, long Revision) Prepare(
        KeySpaceView view,
        string application,
        string environment
    )
    {
        var state = configs.State(view);
        var target = state.Spelled([ReleaseTarget.From(application, environment, "", [], null)])[0];
        (application, environment) = (target.Application, target.Environment);
        UnprovenChangePolicy.RequireNone(state, [new(application, environment)]);

        // The newest release may be a rollout, whose documents are not published yet.
        var heads = state.Heads(application, environment);
        var last = state.Release(heads.Select(static head => head.Release).DefaultIfEmpty().Max())?.Record;
        var documents = Published(state, application, environment);
        if (documents.Count == 0)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.UnknownEnvironment,
                    $"Nothing is published for {application}/{environment}.",
                    "application",
                    "Publish it here first."
                )
            );
        }

        if (documents.Exists(static one => SecretMask.IsIn(one.Content)))
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.InvalidRequest,
                    $"{application}/{environment} has secrets, and secrets stay in their region.",
                    "application",
                    "Keep them in a second application that each region publishes itself, and import that."
                )
            );
        }

        var release = new SharedRelease(regions.Here?.Name ?? "", last?.Author ?? "", last?.Message ?? "", documents)
        {
            Environment = environment,
            RegionId = regions.Here?.Id,
            Revision = view.Revision,
            Clearance = last?.Clearance,
            Clearances = SharedClearance.Of(state, heads),
        };
        var content = JsonSerializer.SerializeToUtf8Bytes(release, RegionJson.Default.SharedRelease);
        if (content.Length > GlobalValues.BytesMax)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.TooLarge,
                    $"{application}/{environment} has {content.Length} bytes, "
                        + $"and the limit for a release of all regions is {GlobalValues.BytesMax}.",
                    "application",
                    "Divide the configuration into several applications."
                )
            );
        }

        var shared = SharedName(state, application, environment);
        return (shared, content, ReleaseNote.Read(view, shared), view.Revision);
    }

    private ValueTask<CommandResult> WriteAsync(TransactionOperation note, CancellationToken cancellation) =>
        store.ProposeAsync(new WriteCommand(note) { Caller = Caller.Server }, cancellation);

    private bool IsOwn(SharedRelease release) => release.RegionId is { Length: > 0 } id && id == regions.Here?.Id;

    private bool IsRefused(string target, long version) =>
        _refused.TryGetValue(target, out var refused)
        && refused.Release.Version == version
        && store.Time.GetElapsedTime(refused.Time) < (refused.Release.IsTemporary ? HeldPause : RefusedPause);

    private static List<SharedDocument> Published(ConfigState state, string application, string environment) =>
        [
            .. state
                .Heads(application, environment)
                .Where(static head => !head.Removed)
                .Select(head => (head.Path, Document: state.Document(head)!))
                .ToBoundedList(
                    static one => one.Document.Content.Length,
                    "Divide the configuration into several applications."
                )
                .Select(static one => Shared(one.Path, one.Document)),
        ];

    /// <summary>
    /// Returns why this region cannot publish the release, or null. The note is in the same transaction. Otherwise a
    /// crash or a lost answer would make the region publish the release again, and that would undo later changes.
    /// </summary>
    private async Task<RefusedRelease?> TryPublishAsync(
        string target,
        Paxos.RegisterValue value,
        ReleaseNote noted,
        CancellationToken cancellation
    )
    {
        if (
            target.Split('/') is not [var application, var environment]
            || SharedRelease.Decode(value.Data.Span) is not { } release
        )
        {
            return new(target, "It is not a release, or a newer version of Concord has made it.", value.Version);
        }

        if (IsOwn(release) && noted.ReplacedAt <= release.Revision)
        {
            // The documents come from here, and no other shared release has replaced them since.
            await WriteAsync(noted.Own(value.Version), cancellation).ConfigureAwait(false);
            return null;
        }

        var note = noted.Adopted(value.Version);
        var isOld = false;
        try
        {
            var place = ReleaseTarget.From(application, release.Environment ?? environment, "", [], null);
            var clearance = SharedClearance.For(configs.State(), place, release);
            var request = new ReleaseRequest(release.Author, From(release.Region, release.Message))
            {
                OriginClearance = clearance,
            };
            try
            {
                await AdoptAsync(place, request).ConfigureAwait(false);
            }
            catch (ConfigException error) when (error.Error.Code == ConfigErrorCode.RolloutRequired)
            {
                // Only the pipeline knows whether the policy applies, because going back and emergencies are exempt.
                await AdoptAsync(place, request with { Rollout = Required(configs.State(), place) })
                    .ConfigureAwait(false);
            }

            _log.Released(target, release.Region);
            return null;
        }
        catch (ConfigException error) when (error.Error.Code == ConfigErrorCode.NothingToPublish)
        {
            if (!isOld)
            {
                await WriteAsync(note, cancellation).ConfigureAwait(false);
            }

            return null;
        }
        catch (Exception error)
            when (error is ConfigException or StoreException or InvalidOperationException or ArgumentException)
        {
            // The others must not wait for this one.
            return error is ConfigException refusal
                ? new(
                    target,
                    $"{refusal.Message.ReplaceLineEndings(" ")} {Remedy(refusal)}",
                    value.Version,
                    AdoptedRollouts.IsTemporary(refusal) && refusal.Error.Code != ConfigErrorCode.Frozen,
                    IsFinal: refusal.Error.Confirm is [Harms.Rejected]
                )
                : new(target, error.Message, value.Version, IsTemporary: error is StoreException);
        }

        Task AdoptAsync(ReleaseTarget place, ReleaseRequest request) =>
            new ConfigReleases(configs, time, logging.CreateLogger<ConfigReleases>())
            {
                Pipeline = pipeline.With(new LocalKillPolicy(noted)).With(new NotePolicy(target, value.Version, note)),
            }.AdoptAsync(
                place,
                known =>
                {
                    // Another server of this region may have done more already.
                    isOld =
                        KnownValues.Get(store.View, RegionKeys.Releases + target).Version > value.Version
                        || ReleaseNote.Read(store.View, target) != noted;
                    return isOld
                        ? throw NothingToPublish.Error("This was published before.", "No action is needed.")
                        : Documents(known, release);
                },
                request,
                cancellation
            );

        RolloutPlan? Required(ConfigState state, ReleaseTarget place)
        {
            var known = state.Spelled([place])[0];
            return AdoptedRollouts.Required(state, known, Documents(known, release));
        }
    }

    /// <summary>The usual remedies of policies assume drafts and a command in this region.</summary>
    private static string Remedy(ConfigException refusal) =>
        refusal.Error.Code switch
        {
            ConfigErrorCode.ReviewRequired =>
                "Have it approved in the first region, or publish the same documents here after a review.",
            ConfigErrorCode.Frozen => "It is published when the freeze ends.",
            _ when refusal.Error.Confirm is [Harms.Rejected] =>
                "Correct the settings or update the service, and publish for all regions again.",
            ConfigErrorCode.Unconfirmed =>
                "A confirmation counts only in its own region. Remove the cause, or publish the same documents here.",
            _ => refusal.Error.Remedy,
        };

    /// <summary>Adds the origin to a message, which may already have the maximum length.</summary>
    internal static string From(string region, string message)
    {
        var origin = $" (from region {region})";
        var room = ConfigLimits.MessageCharacters - origin.Length;
        var kept = message.Length <= room ? message : message[..(char.IsLowSurrogate(message[room]) ? room - 1 : room)];
        return $"{kept}{origin}".TrimStart();
    }

    internal static SharedDocument Shared(ConfigPath path, ConfigDocument document) =>
        new(
            path.Name,
            path.Selector.Items.ToDictionary(),
            document.Format.ToString(),
            document.Text,
            document.KeepsReferences
        )
        {
            HasNewRules = !document.HasOldRules,
        };

    internal static Dictionary<ConfigPath, ConfigDocument> Documents(ReleaseTarget target, SharedRelease release) =>
        release.Documents.ToDictionary(
            one => ConfigPath.From(target.Application, target.Environment, one.Name, one.Labels, "name"),
            Document
        );

    /// <summary>The other region has published it, so the limits for new documents do not apply.</summary>
    internal static ConfigDocument Document(SharedDocument document) =>
        new(Enum.Parse<ConfigFormat>(document.Format), document.Content)
        {
            KeepsReferences = document.KeepsReferences,
            HasOldRules = !document.HasNewRules,
            IsReleased = true,
        };

    /// <summary>Commits the note with the release.</summary>
    private sealed class NotePolicy(string target, long version, TransactionOperation note) : IChangePolicy
    {
        public void Apply(ChangeContext context)
        {
            context.Require(note.Comparisons);
            context.Write(note.Success);
            if (context.Request.Rollout is not null)
            {
                context.Write(new SharedRollout(version, context.Number).Put(target));
            }
        }
    }
}
