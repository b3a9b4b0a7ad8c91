using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Shared.Routing;

namespace Concord.Configuration.Releases;

/// <summary>
/// Checks whether a release brings new problems to the views of one application in one environment. All configurations
/// of the application are read together, with the default one as the lowest layer. A reference must lead to a key in
/// one of them. But most services read only some of them, so a reference that works there must go on working.
/// Configurations that steer traffic are checked one by one, as they are used.
/// </summary>
internal sealed class ViewCheck(
    ConfigState before,
    ConfigState after,
    IReadOnlyList<DocumentChange> changes,
    PublisherVisibility visibility
)
{
    /// <summary>Stands for the name in errors.</summary>
    public const string HiddenEnvironment = "an environment that the user may not read";

    private readonly TrafficViewCheck _traffic = new(before.Checkpoint);

    /// <exception cref="ConfigException">The first new problem, as far as the publisher may see it.</exception>
    public void Check(Scope scope, Func<ViewKey, ResolvedView> viewAfter) =>
        CheckViews(scope, key => Check(viewAfter(key)));

    /// <summary>
    /// Checks an importer in the environments that only defaults serve. If defaults had problems before, their authors
    /// expect environments to complete them. The same may be true for a new shared setting. But a setting that was
    /// filled in must stay so, and an import that was found too.
    /// </summary>
    /// <inheritdoc cref="Check(Scope, Func{ViewKey, ResolvedView})"/>
    public void CheckDefaults(string importer) =>
        CheckViews(new(importer, ConfigNames.DefaultEnvironment), key => CheckUsable(CheckImporter(key)));

    /// <summary>
    /// Checks an application whose own defaults change, in the environments that only defaults serve. Defaults may
    /// leave keys to the environments, so only losses and the size count.
    /// </summary>
    /// <inheritdoc cref="Check(Scope, Func{ViewKey, ResolvedView})"/>
    public void CheckOwnDefaults(Scope scope) =>
        CheckViews(scope, key => CheckUsable(CheckLost(ResolvedView.Of(after, key))));

    private void CheckViews(Scope scope, Func<ViewKey, ResolvedView> check)
    {
        if (TrafficDocuments.IsJudged(scope.Application))
        {
            foreach (var names in TrafficViewCheck.Stacks(after, scope, changes))
            {
                CheckWithOverlays(new(scope.Application, scope.Environment, names, Labels.Empty), check);
            }
        }
        else if (ViewKey.OfAll(after, scope.Application, scope.Environment).Names is { Count: > 0 } staying)
        {
            // The view includes what the release withdraws. Otherwise its keys would seem to have been missing before.
            var names = staying
                .Union(ViewKey.OfAll(before, scope.Application, scope.Environment).Names)
                .OrderBy(static name => name != ConfigNames.DefaultName)
                .ThenBy(static name => name, StringComparer.Ordinal);
            var all = new ViewKey(scope.Application, scope.Environment, [.. names], Labels.Empty);
            CheckWithOverlays(all, check);
            CheckApart(all, staying);
        }
        else if (ViewKey.OfAll(before, scope.Application, scope.Environment).Names.Count == 0)
        {
            // Services may read the imports alone. Their own keys may come later, so only losses count.
            var shared = new ViewKey(scope.Application, scope.Environment, [ConfigNames.DefaultName], Labels.Empty);
            if (ViewLayers.Of(before, shared).IsComplete)
            {
                CheckWithOverlays(shared, key => CheckUsable(CheckImporter(key)));
            }
        }
    }

    /// <summary>
    /// Defaults that steer traffic may leave fields to the environments. But if callers or gateways could use them
    /// alone, that must stay so: they refuse all rules of a view if one is wrong.
    /// </summary>
    /// <remarks>References to hidden keys are not filled in, for the reason given at <see cref="CheckLost"/>.</remarks>
    private ResolvedView CheckUsable(ResolvedView view)
    {
        if (TrafficDocuments.IsJudged(view.Key.Application))
        {
            var judged = WithoutHiddenTargets(view);
            if (!_traffic.IsValid(judged) && _traffic.HasValidRules(WithoutHiddenTargets(before, view.Key)))
            {
                _traffic.View(null, judged, Seen(view), visibility, Removed);
            }
        }

        return view;
    }

    private ResolvedView CheckImporter(ViewKey key)
    {
        var view = ResolvedView.Of(after, key);
        CheckImports(view);
        if (view.Problems.Count > 0)
        {
            var known = ProblemsOf(ResolvedView.Of(before, key));
            var fresh = view.Problems.Where(problem =>
                known.Count == 0
                    ? problem.Layer < 0 || view.Layers.Layers[problem.Layer].Head.Path.Application == key.Application
                    : problem.Code == ConfigErrorCode.UnknownImport && !known.Contains(problem.Identity)
            );
            RefuseAny(view, Seen(view), [.. fresh]);
        }

        return CheckLost(view);
    }

    /// <summary>
    /// The error for a problem in a configuration that the publisher may not see. It tells nothing of its text.
    /// </summary>
    /// <param name="removed">The keys that the release removes, as far as the publisher may see them.</param>
    public static ConfigException Unseen(ConfigErrorCode code, IEnumerable<object> removed)
    {
        var names = string.Join(", ", removed.Take(5));
        return new(
            new ConfigError(
                code,
                $"A configuration that the user may not read would get a problem from "
                    + $"this release{(names.Length == 0 ? "" : $"; it concerns {names}")}.",
                "targets",
                "Ask a user who may read all applications that use these configurations to try the release. "
                    + "Or keep the existing keys."
            )
        );
    }

    private static void CheckWithOverlays(ViewKey plain, Func<ViewKey, ResolvedView> check)
    {
        foreach (
            var selector in check(plain)
                .Layers.Selectors.DistinctBy(static selector => selector.Text)
                .OrderBy(static selector => selector.Text, StringComparer.Ordinal)
        )
        {
            check(plain.With(selector));
        }
    }

    /// <summary>
    /// Checks the views of services that read the default configuration alone, or with one other. If a further
    /// configuration has the same key, the view of all together does not show that these services lose it.
    /// </summary>
    /// <param name="staying">The names that are published after the release.</param>
    private void CheckApart(ViewKey all, IReadOnlyList<string> staying)
    {
        if (all.Names.Count < 2)
        {
            return;
        }

        // Only a view with references can lose a setting, and only if the release touches it.
        var referring = ViewLayers
            .Of(after, all)
            .Scopes.SelectMany(scope => after.Heads(scope.Application, scope.Environment))
            .Where(head =>
                after.Document(head) is { KeepsReferences: not true } document
                && document.Content.Contains("${", StringComparison.Ordinal)
            )
            .Select(head => NameOf(head.Path))
            .ToHashSet();
        var touched = referring.Count == 0 ? [] : changes.Select(change => NameOf(change.Path)).ToHashSet();
        foreach (var name in touched.Contains(ConfigNames.DefaultName) ? staying : staying.Where(touched.Contains))
        {
            before.Checkpoint();
            var names = all.Names.Where(one => one == ConfigNames.DefaultName || one == name).ToList();
            if (
                names.Count < all.Names.Count
                && (referring.Contains(ConfigNames.DefaultName) || referring.Contains(name))
            )
            {
                CheckWithOverlays(new(all.Application, all.Environment, names, Labels.Empty), key =>
                    CheckLost(ResolvedView.Of(after, key))
                );
            }
        }

        // Imports are in every view, like the default configuration.
        string NameOf(ConfigPath path) =>
            path.Application == all.Application && !path.IsImports ? path.Name : ConfigNames.DefaultName;
    }

    /// <summary>
    /// Refuses the release if a setting was filled in before it and is not afterwards. A document of the application
    /// itself may leave a key to environments or to other configurations, because its writer got a note. So a loss is
    /// accepted if that document is new, or causes the loss in itself without the rest of the release.
    /// </summary>
    /// <remarks>
    /// References to hidden keys do not count as filled in. Otherwise the refusal would tell whether a nested reference
    /// had found its key, and so what the hidden value is. References in foreign configurations do count, because the
    /// publisher cannot have written them.
    /// </remarks>
    private ResolvedView CheckLost(ResolvedView view)
    {
        var seen = WithoutHiddenTargets(view);
        CheckSize(view, seen);
        var lost = FilledIn(before, [.. seen.Problems.Where(static problem => problem.Layer >= 0)])
            .GroupBy(problem => seen.Layers.Layers[problem.Layer].Head.Path)
            .SelectMany(inOne =>
                inOne.Key.Application != view.Key.Application || ChangeOf(inOne.Key) is not { } change ? inOne.ToList()
                : change.Before is null ? []
                : FilledIn(before.With([new(change.Path, change.After)]), [.. inOne])
            );
        RefuseAny(view, seen, [.. lost]);
        return view;

        List<ViewProblem> FilledIn(ConfigState state, List<ViewProblem> broken)
        {
            if (broken.Count == 0)
            {
                return broken;
            }

            var old = WithoutHiddenTargets(state, view.Key);
            var worked = old.Settings.Select(static setting => setting.Key).ToHashSet(KeyText.Identity);
            worked.ExceptWith(old.Problems.Select(static problem => problem.Key));
            return broken.FindAll(problem => worked.Contains(problem.Key));
        }
    }

    /// <summary>
    /// Higher layers can make a view small again by replacing its keys. But services that do not read those layers get
    /// the large view. A view that was too large before may change, so that its authors can make it smaller in steps.
    /// </summary>
    private void CheckSize(ResolvedView view, ResolvedView seen)
    {
        if (TooLarge(seen) is { Count: > 0 } problems && TooLarge(WithoutHiddenTargets(before, view.Key)).Count == 0)
        {
            RefuseAny(view, seen, problems);
        }

        static List<ViewProblem> TooLarge(ResolvedView one) =>
            [.. one.Problems.Where(static problem => problem is { Layer: < 0, Code: ConfigErrorCode.TooLarge })];
    }

    private ResolvedView WithoutHiddenTargets(ResolvedView view) =>
        visibility.In(view.Key) is var within && within.MaySeeAll(view)
            ? view
            : view.Hiding(within.MaySee, within.IsForeign);

    private ResolvedView WithoutHiddenTargets(ConfigState state, ViewKey key)
    {
        var within = visibility.In(key);
        return ResolvedView.Of(state, key, within.MaySee, within.IsForeign);
    }

    private DocumentChange? ChangeOf(ConfigPath path) => changes.FirstOrDefault(change => change.Path.Equals(path));

    private ResolvedView Check(ResolvedView view)
    {
        var key = view.Key;
        CheckImports(view);
        var seen = Seen(view);
        if (!ReferenceEquals(seen, view))
        {
            CheckReferences(seen);
        }

        if (view.Problems.Count > 0)
        {
            var known = ProblemsOf(ResolvedView.Of(before, key));
            // The publisher is not responsible for readers of an environment that does not exist.
            var fresh = view
                .Problems.Where(problem =>
                    problem.Code != ConfigErrorCode.UnknownEnvironment && !known.Contains(problem.Identity)
                )
                .ToList();
            RefuseAny(view, seen, fresh);
        }

        if (TrafficDocuments.IsJudged(key.Application))
        {
            _traffic.View(before, view, seen, visibility, Removed);
        }

        return view;
    }

    /// <summary>
    /// An import may consist of overlays alone. But an overlay that is left from a gradual release must not allow a
    /// withdrawal that takes the imported settings from all other instances.
    /// </summary>
    private void CheckImports(ResolvedView view)
    {
        foreach (var import in view.Key.Labels.IsEmpty ? view.Layers.FoundImports : [])
        {
            if (!Has(view.Layers, import) && Has(ViewLayers.Of(before, view.Key), import))
            {
                var message = $"'{import}' is imported, but only overlays of it would stay published.";
                throw Refuse(view, [new(ConfigNames.ImportsName, -1, 0, ConfigErrorCode.UnknownImport, message)]);
            }
        }

        static bool Has(ViewLayers layers, Import import) =>
            layers.Layers.Any(layer =>
                layer.Head.Path.Application == import.Application && layer.Head.Path.Name == import.Name
            );
    }

    private ResolvedView Seen(ResolvedView view) =>
        visibility.MaySeeAll(view) ? view : view.Hiding(visibility.In(view.Key).MaySee);

    private static HashSet<(string Key, string Reason)> ProblemsOf(ResolvedView view) =>
        [.. view.Problems.Select(static problem => problem.Identity)];

    private void RefuseAny(ResolvedView view, ResolvedView seen, List<ViewProblem> fresh)
    {
        if (fresh.Count > 0)
        {
            var visible = ProblemsOf(seen);

            // The problem of an import belongs to no layer, and its text names the environment.
            var shown =
                ReferenceEquals(seen, view) && visibility.KnowsEnvironment(view)
                    ? fresh
                    : fresh.FindAll(problem => MaySee(seen, problem) && visible.Contains(problem.Identity));
            throw shown.Count > 0 ? Refuse(view, shown) : Unseen(fresh[0].Code, Removed());
        }
    }

    /// <summary>
    /// New references may lead only to configurations that the publisher may read. Otherwise somebody who may publish
    /// one configuration could learn the content of another one by trial and error. The names that nested references
    /// lead to, the sizes and the refusals of a gateway would reveal it.
    /// </summary>
    /// <remarks>
    /// A reference is also new if its text stays and its target changes, for example because the release removes a key
    /// that has covered a hidden one. Even an old nested reference must not use a hidden value: the publisher could
    /// add a key for each guess of that value, and see whether one of them is found.
    /// </remarks>
    private void CheckReferences(ResolvedView seen)
    {
        var problems = seen.Problems.Where(static problem => problem.Layer >= 0).ToList();
        if (problems.Count == 0)
        {
            return;
        }

        var texts = seen.Settings.ToDictionary(static setting => setting.Key, static setting => setting.Raw.Text);
        var (unseen, broken) = (FailedBefore(visibility.In(seen.Key).MaySee), FailedBefore(null));
        var rewritten = problems
            .GroupBy(problem => seen.Layers.Layers[problem.Layer].Head.Path, static problem => problem.Key)
            .SelectMany(inOne => ChangeOf(inOne.Key) is { } change ? WithNewText(change, inOne, texts) : [])
            .ToHashSet();
        foreach (var problem in problems)
        {
            var path = seen.Layers.Layers[problem.Layer].Head.Path;
            var text = texts.GetValueOrDefault(problem.Key);
            var isNewText = rewritten.Contains(problem.Key);
            var isNewTarget =
                (visibility.MaySee(path) || visibility.Rights.MayPublish(path))
                && !(Interpolation.IsNested(text ?? "") ? broken : unseen).Contains(problem.Key);
            if (isNewText || isNewTarget)
            {
                throw MaySee(seen, problem)
                    ? Refuse(seen, [problem])
                    : Unseen(problem.Code, isNewText ? [path] : Removed());
            }
        }

        // It keeps the keys of this view, because those of the earlier one would be further copies.
        HashSet<string> FailedBefore(Func<ConfigPath, bool>? maySee)
        {
            var failed = problems.Select(static problem => problem.Key).ToHashSet(KeyText.Identity);
            var earlier = ResolvedView.Of(before, seen.Key, maySee).Problems;
            failed.IntersectWith(earlier.Select(static problem => problem.Key));
            return failed;
        }
    }

    /// <summary>
    /// The keys whose text was not there before the release. Only their references are new ones of the publisher.
    /// The earlier settings are not kept, because those of all changes together could fill the memory.
    /// </summary>
    private static IEnumerable<string> WithNewText(
        DocumentChange change,
        IEnumerable<string> keys,
        Dictionary<string, string> texts
    )
    {
        var written = KeyDiff.Settings(change.Path, change.Before);
        return keys.Where(key => !written.TryGetValue(key, out var old) || old.Text != texts.GetValueOrDefault(key));
    }

    private bool MaySee(ResolvedView view, ViewProblem problem) =>
        problem.Layer >= 0 && visibility.In(view.Key).MaySee(view.Layers.Layers[problem.Layer].Head.Path);

    private IEnumerable<string> Removed() =>
        changes
            .Where(change => visibility.MaySee(change.Path) && visibility.Rights.MayRead(change.Path))
            .SelectMany(static change => KeyDiff.Of(change.Path, change.Before, change.After))
            .Where(static change => change.Kind == KeyChangeKind.Removed)
            .Select(static change => $"'{change.Key}'");

    /// <summary>Names the application that sees the problem, if the publisher may know it.</summary>
    private string SeenBy(ResolvedView view)
    {
        var (application, environment) = (view.Key.Application, view.Key.Environment);
        var isOwn = changes.Any(change => change.Path.Application == application);
        return !isOwn && !visibility.Rights.MayReadSome(application, environment) ? "an application that uses it"
            : !visibility.KnowsEnvironment(view) ? HiddenEnvironment
            : view.Key.Labels.IsEmpty || !visibility.MaySeeAll(view) ? $"{application}/{environment}"
            : $"{application}/{environment} with {view.Key.Labels}";
    }

    private ConfigException Refuse(ResolvedView view, List<ViewProblem> problems)
    {
        var problem = problems[0];
        var path = problem.Layer >= 0 ? view.Layers.Layers[problem.Layer].Head.Path : null;
        var seenBy = SeenBy(view);
        var where = path is null
            ? $"in {seenBy}"
            : $"in {path}{(problem.Line > 0 ? $" line {problem.Line}" : "")}, as {seenBy} sees it";
        var more = problems.Count switch
        {
            1 => "",
            2 => " There is one more problem.",
            _ => $" There are {problems.Count - 1} more problems.",
        };
        var remedy = problem.Code switch
        {
            ConfigErrorCode.UnresolvedReference =>
                "Define the key that is referred to. A default in the same configuration is enough, because higher "
                    + "layers replace it. Or write '$${' for the text '${'. If another program fills in all '${…}' "
                    + "of the document, put it with references 'keep' (concord config put … --references keep).",
            ConfigErrorCode.UnknownImport =>
                "Keep the shared configuration published, or remove it from the imports first.",
            _ => "Make the values smaller, or divide the configuration.",
        };
        return new(
            new ConfigError(problem.Code, $"{problem.Message.TrimEnd('.')} ({where}).{more}", "targets", remedy)
            {
                Path = path,
                Line = problem.Line,
                Column = problem.Line > 0 ? 1 : 0,
            }
        );
    }
}
