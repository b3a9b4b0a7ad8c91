using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Shared.Routing;

namespace Concord.Configuration.Resolution;

/// <summary>Refuses names that do not exist, and suggests the name that was probably meant.</summary>
internal static class Existence
{
    private const int NamesListed = 20;

    /// <summary>An application exists as soon as it has a draft.</summary>
    /// <param name="environment">What the caller asked for: the remedy names it.</param>
    public static void RequireApplication(
        ConfigState state,
        string application,
        string field,
        string environment = "prod"
    )
    {
        if (state.AllHeads(application).Any() || state.DraftPaths(application).Any())
        {
            return;
        }

        throw Unknown(
            ConfigErrorCode.UnknownApplication,
            $"There is no application '{application}'.",
            Join(field, "application"),
            NearestName.Of(application, state.VisibleApplications(), state.Checkpoint),
            $"To create '{application}', put and publish a configuration: "
                + $"'concord config put {application}/{environment} KEY=VALUE', "
                + $"then 'concord config publish {application}/{environment} -m REASON'."
        );
    }

    public static void RequireEnvironment(ConfigState state, string application, string environment, string field)
    {
        if (state.Exists(application, environment))
        {
            return;
        }

        RequireApplication(state, application, field, environment);
        var all = state.EnvironmentsWithDrafts(application).Where(one => state.Rights.MayReadSome(application, one));
        var first = string.Join(", ", all.Take(NamesListed));
        throw Unknown(
            ConfigErrorCode.UnknownEnvironment,
            $"The application '{application}' has no environment '{environment}'.",
            Join(field, "environment"),
            NearestName.Of(environment, all, state.Checkpoint),
            (first.Length == 0 ? "" : $"It has: {first}. ")
                + $"To create it, put and publish a configuration: "
                + $"'concord config put {application}/{environment} KEY=VALUE', "
                + $"then 'concord config publish {application}/{environment} -m REASON'. "
                + $"'{application}/{ConfigNames.DefaultEnvironment}' is for all environments."
        );
    }

    /// <summary>
    /// The record of the release may be pruned. Its number still names a state of the applications that have kept their
    /// history.
    /// </summary>
    public static void RequireRelease(ConfigState state, long number, string field)
    {
        var (last, _) = state.LastRelease();
        if (state.RevisionOf(number) is null && (number < 1 || number > last || state.HistoryRevision == 0))
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.UnknownRelease,
                    $"There is no release {number}.",
                    field,
                    last == 0 ? "Nothing was released yet." : $"Releases go from 1 to {last}."
                )
            );
        }
    }

    public static ReleaseRecord RequireRecord(ConfigState state, long number, string field)
    {
        RequireRelease(state, number, field);
        return state.Release(number)?.Record
            ?? throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.ReleasePruned,
                    $"Release {number} was pruned.",
                    field,
                    "Choose a later release ('concord config history')."
                )
            );
    }

    public static ConfigException UnknownConfiguration(ConfigState state, ConfigPath path, string field)
    {
        RequireEnvironment(state, path.Application, path.Environment, field);

        // The names are not kept. Only the quota limits drafts, and a name takes twice the memory of its stored key.
        var all = state
            .Heads(path.Application, path.Environment)
            .Select(static head => head.Path)
            .Where(state.Rights.MayRead)
            .Concat(state.DraftPaths(path.Application, path.Environment).Where(state.Rights.MayReadDraft))
            .Select(found => path.IsOverlay && found.Name == path.Name ? SelectorText(found) : found.Name);
        var (wanted, part) = path.IsOverlay ? (SelectorText(path), "selector") : (path.Name, "name");
        return Unknown(
            ConfigErrorCode.UnknownConfiguration,
            $"There is no configuration '{wanted}' in {path.Application}/{path.Environment}.",
            Join(field, part),
            NearestName.Of(wanted, all, state.Checkpoint),
            $"There are: {FirstOf(all)}."
        );
    }

    /// <summary>
    /// Each configuration of a view must be published, for its environment or in the defaults. The defaults are for all
    /// environments, also for those that the application does not have.
    /// </summary>
    /// <param name="isHeld">The caller has followed the view before. If everything was withdrawn since, the caller must
    /// get that as a change, not as an error.</param>
    /// <param name="mayLackFlags">A program follows flags, and must be able to be a canary of the first.</param>
    public static void RequireView(
        ConfigState state,
        ViewKey key,
        string field,
        bool isHeld = false,
        bool mayLackFlags = false
    )
    {
        var environment = state.Spelled(key.Application, key.Environment);
        state.Rights.RequireSomeView(key.Application, environment);
        if (TrafficDocuments.IsJudged(key.Application))
        {
            // Callers ask for the rules of every service that they call, and most services have none. Gateways wait for
            // their routes.
            return;
        }

        if (key.Release != 0)
        {
            RequireRelease(state, key.Release, Join(field, "release"));
            state = state.After(key.Release);
        }

        var heads = state
            .Heads(key.Application, ConfigNames.DefaultEnvironment)
            .Concat(state.Heads(key.Application, environment))
            .ToList();
        if (heads.Count == 0)
        {
            RequireEnvironment(state.After(0), key.Application, key.Environment, field);
            if (key.Release != 0)
            {
                throw new ConfigException(
                    new ConfigError(
                        ConfigErrorCode.UnknownRelease,
                        $"{key.Application}/{key.Environment} was not published before release {key.Release}.",
                        Join(field, "release"),
                        $"Choose a later release ('concord config history {key.Application}')."
                    )
                );
            }

            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.UnknownEnvironment,
                    $"{key.Application}/{key.Environment} has drafts, but nothing is published.",
                    Join(field, "environment"),
                    $"Publish the drafts: 'concord config publish {key.Application}/{key.Environment} -m REASON'."
                )
            );
        }

        var published = heads
            .Where(head => (isHeld || !head.Removed || head.IsUnreadable) && !head.Path.IsImports)
            .Select(static head => head.Path)
            .ToList();
        foreach (var name in key.Names)
        {
            var own = new ConfigPath(key.Application, environment, name, Labels.Empty);
            RequireRightToAsk(state.Rights, own);
            if (
                !mayLackFlags
                && !published.Exists(path => path.Name == name)
                && !ViewLayers.Of(state, key).IsServedByImports(name)
            )
            {
                var names = published.Where(state.Rights.MayRead).Select(static path => path.Name).ToHashSet();
                var isWithdrawn = heads.Exists(head => head.Path.Name == name);
                throw Unknown(
                    ConfigErrorCode.UnknownConfiguration,
                    isWithdrawn
                        ? $"The configuration '{name}' for {key.Application}/{key.Environment} was withdrawn."
                        : $"There is no configuration '{name}' for {key.Application}/{key.Environment}.",
                    Join(field, "names"),
                    isWithdrawn ? null : NearestName.Of(name, names, state.Checkpoint),
                    isWithdrawn
                        ? $"Publish it again, or roll back ('concord config history {key.Application}')."
                        : (names.Count == 0 ? "" : $"There are: {FirstOf(names)}. ")
                            + $"To create it: "
                            + $"'concord config put {own} KEY=VALUE', then 'concord config publish {own} -m REASON'."
                );
            }
        }
    }

    /// <summary>
    /// <see cref="RequireView"/> for a current selection, without reading the store. False if something is missing.
    /// </summary>
    internal static bool TryRequireView(ViewSelection selection, ConfigRights rights)
    {
        var (key, environment) = (selection.Key, selection.Environment);
        rights.RequireSomeView(key.Application, environment);
        if (TrafficDocuments.IsJudged(key.Application))
        {
            return true;
        }

        if (!selection.Layers.IsComplete)
        {
            return false;
        }

        foreach (var name in key.Names)
        {
            RequireRightToAsk(rights, new(key.Application, environment, name, Labels.Empty));
        }

        return true;
    }

    /// <summary>True if a view is missing or forbidden. Only the newest state can tell that.</summary>
    public static bool NeedsNewestState(ConfigError error) =>
        error.Code
            is ConfigErrorCode.UnknownApplication
                or ConfigErrorCode.UnknownEnvironment
                or ConfigErrorCode.UnknownConfiguration
                or ConfigErrorCode.UnknownRelease
                or ConfigErrorCode.PermissionDenied;

    /// <summary>
    /// Replaces such an error at a member that may be behind. A service would believe the error and fail to start, and
    /// an agent would delete its saved view.
    /// </summary>
    public static ConfigException Uncertain(ViewKey key, ConfigError missing) =>
        new(
            new ConfigError(
                ConfigErrorCode.NoLeader,
                $"This member cannot reach a leader, so it cannot tell whether this view of "
                    + $"{key.Application}/{key.Environment} is published and may be read.",
                missing.Field,
                "Use another member. If the error stays, check that a majority of the members is running."
            )
        );

    /// <summary>Also accepts environments that only the defaults serve, as <see cref="RequireView"/> does.</summary>
    public static void RequireServed(ConfigState state, string application, string environment)
    {
        if (state.Heads(application, ConfigNames.DefaultEnvironment).Count == 0)
        {
            RequireEnvironment(state, application, environment, "");
        }
    }

    /// <summary>The first names in order, each once. It does not keep the others.</summary>
    internal static string FirstOf(IEnumerable<string> names)
    {
        var first = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var name in names)
        {
            if (first.Add(name) && first.Count > NamesListed)
            {
                first.Remove(first.Max!);
            }
        }

        return string.Join(", ", first);
    }

    /// <summary>A configuration that may not be read is refused in the same way whether it exists or not.</summary>
    private static void RequireRightToAsk(ConfigRights rights, ConfigPath path)
    {
        if (!rights.MayRead(path with { Environment = ConfigNames.DefaultEnvironment }))
        {
            rights.RequireRead(path);
        }
    }

    private static string SelectorText(ConfigPath path) =>
        path.IsOverlay ? $"{path.Name}@{path.Selector.Text}" : path.Name;

    private static string Join(string field, string part) => field.Length == 0 ? part : $"{field}.{part}";

    private static ConfigException Unknown(
        ConfigErrorCode code,
        string message,
        string field,
        string? nearest,
        string otherwise
    ) =>
        new(
            new ConfigError(
                code,
                nearest is null ? message : $"{message} Did you mean '{nearest}'?",
                field,
                nearest is null ? otherwise : $"Use '{nearest}'. {otherwise}"
            )
        );
}
