using System.Text.RegularExpressions;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Drafts;

/// <summary>
/// Decides what <c>${…}</c> in a document means when the document is uploaded. It tells the writer at once what a
/// publish would refuse, because somebody else may publish days later. Logging libraries, Spring and shells write
/// <c>${…}</c> too, and their files must stay as they are.
/// </summary>
internal static partial class DraftReferences
{
    /// <summary>
    /// Returns the document with the decision. The choice of the writer has priority, then the earlier choice of the
    /// configuration. In a new configuration, <c>${…}</c> is a reference. XML and plain text are an exception, because
    /// they mostly belong to other programs: there it is text if none of the references names a key.
    /// </summary>
    public static ConfigDocument Decide(ConfigState state, ConfigPath path, ConfigDocument document)
    {
        if (document.KeepsReferences is not null)
        {
            return document;
        }

        var before = state.Draft(path)?.Record.Document ?? (state.Head(path) is { } head ? state.Document(head) : null);

        // A document without references has 'fill' also if nobody has chosen it. That is not so for 'keep'.
        var isChosen = before is not null && (before.KeepsReferences is true || HasReferences(before));
        return document with
        {
            KeepsReferences = isChosen ? before!.KeepsReferences : IsForeign(state, path, document),
        };
    }

    /// <param name="wasAsked">The writer said what <c>${…}</c> means.</param>
    public static IEnumerable<string> Notes(ConfigState state, ConfigPath path, ConfigDocument document, bool wasAsked)
    {
        if (path.IsImports || !HasReferences(document))
        {
            yield break;
        }

        if (document.KeepsReferences is true)
        {
            if (!wasAsked)
            {
                yield return "The document's '${…}' stay unchanged, for the program that reads them. "
                    + "To have them filled in with the values of keys, "
                    + "put the document with references 'fill' (concord config put … --references fill).";
            }

            yield break;
        }

        var problems = Unresolved(path, Views(state, path, document));
        if (problems.Count > 0)
        {
            var more = problems.Count switch
            {
                1 => "",
                2 => " There is one more such text.",
                _ => $" There are {problems.Count - 1} more such texts.",
            };
            yield return $"Publishing will be refused: {problems[0].Message}{more} Define the key; "
                + $"or write '$${{' for the text '${{'; or, if another program fills them in, "
                + $"put the document with references 'keep' (concord config put … --references keep).";
        }
        else if (NeedsAnother(state, path, document) is { } problem)
        {
            yield return $"'{ConfigNames.Shorten(problem.Key)}' refers to a key of another configuration. "
                + $"Services that read '{path.Name}' without it get the text of the reference. "
                + $"Define the key in '{path.Name}' too, or let the services read both (Concord:Names).";
        }
    }

    /// <summary>
    /// Defaults may refer to keys that each environment defines. A publish accepts a new environment without them,
    /// because its services had the same problem before. So the writer is told now.
    /// </summary>
    public static string? MissingInNewEnvironment(ConfigState state, ConfigPath path, ConfigDocument document)
    {
        if (
            path.Environment == ConfigNames.DefaultEnvironment
            || state.Heads(path.Application, path.Environment).Any(static head => !head.Removed)
            || !state.Heads(path.Application, ConfigNames.DefaultEnvironment).Any(IsReferring)
        )
        {
            return null;
        }

        var view = Views(state, path, document).Single();
        var problem = view.Problems.FirstOrDefault(one =>
            one is { Code: ConfigErrorCode.UnresolvedReference, Layer: >= 0 }
            && view.Layers.Layers[one.Layer].Head.Path.Environment == ConfigNames.DefaultEnvironment
        );
        return problem is null
            ? null
            : $"The defaults need a key that this environment does not have: {problem.Message} "
                + "Define it here. Otherwise services get the text of the reference.";

        bool IsReferring(PublishedHead head) =>
            state.Rights.MayRead(head.Path) && state.Document(head) is { } defaults && HasReferences(defaults);
    }

    /// <summary>
    /// Finds a reference to a key of another configuration. A publish accepts it, because services can read both. But
    /// most services read only 'application' and would get the text of the reference. The note is not repeated if the
    /// published document has the same reference.
    /// </summary>
    private static ViewProblem? NeedsAnother(ConfigState state, ConfigPath path, ConfigDocument document)
    {
        var known =
            state.Rights.MayRead(path) && state.Head(path) is { } head && state.Document(head) is { } published
                ? Unresolved(path, Views(state, path, published, isAlone: true))
                : [];
        var keys = known.Select(static problem => problem.Key).ToHashSet(KeyText.Identity);
        return Unresolved(path, Views(state, path, document, isAlone: true))
            .Find(problem => !keys.Contains(problem.Key));
    }

    /// <summary>
    /// The references of a document that cannot be resolved in at least one view. Each environment may write the groups
    /// of a key in another case. A key is listed once, because all those spellings could fill the memory.
    /// </summary>
    private static List<ViewProblem> Unresolved(ConfigPath path, IEnumerable<ResolvedView> views) =>
        views
            .SelectMany(view =>
                view.Problems.Where(problem =>
                    problem.Code == ConfigErrorCode.UnresolvedReference
                    && problem.Layer >= 0
                    && view.Layers.Layers[problem.Layer].Head.Path.Equals(path)
                )
            )
            .DistinctBy(static problem => problem.Key, KeyText.Identity)
            .ToList();

    private static bool HasReferences(ConfigDocument document) =>
        document.Content.Contains("${", StringComparison.Ordinal);

    private static bool IsForeign(ConfigState state, ConfigPath path, ConfigDocument document)
    {
        if (
            path.IsImports
            || document.Format is not (ConfigFormat.Xml or ConfigFormat.Text)
            || !HasReferences(document)
            || document.Content.Contains("$${", StringComparison.Ordinal)
        )
        {
            return false;
        }

        var names = Names(document.Content).Distinct().ToList();
        return !Views(state, path, document)
            .Any(view => Interpolation.HasAny(view.Settings.Select(static setting => setting.Key), names));
    }

    /// <summary>A collection of matches would keep several objects for each reference.</summary>
    private static IEnumerable<string> Names(string text)
    {
        for (var match = Reference().Match(text); match.Success; match = match.NextMatch())
        {
            yield return match.Groups[1].Value;
        }
    }

    /// <summary>
    /// What the services would see if this draft were published with all others of the application, and with those
    /// that its drafted imports name.
    /// </summary>
    /// <param name="isAlone">
    /// True: the view of a service that reads only this configuration and 'application'. False: the view of all
    /// configurations together.
    /// </param>
    private static IEnumerable<ResolvedView> Views(
        ConfigState state,
        ConfigPath path,
        ConfigDocument document,
        bool isAlone = false
    )
    {
        var imported = state
            .Drafts(path.Application)
            .Where(draft =>
                draft is { Path.IsImports: true, Record.Document: not null } && state.Rights.MayReadDraft(draft.Path)
            )
            .SelectMany(
                draft => Imports.Parse(draft.Record.Document!, path.Application),
                static (_, one) => one.Application
            );
        var planned = imported
            .Append(path.Application)
            .Distinct()
            .SelectMany(application => state.Drafts(application))
            .Where(draft => state.Rights.MayReadDraft(draft.Path))
            .Select(static draft => new PlannedChange(draft.Path, draft.Record.Document))
            .Append(new(path, document))
            .ToBoundedList(
                static change => 100 + change.Path.AnswerBytes + (change.Document?.Content.Length ?? 0),
                "Publish or discard drafts of the application, or say what '${…}' means (--references keep or fill)."
            );
        var drafted = planned.Select(static change => change.Path).ToHashSet();
        var after = state.With(planned);
        var environments =
            path.Environment == ConfigNames.DefaultEnvironment
                ? after.PublishedEnvironments(path.Application)
                : [path.Environment];
        if (environments.Skip(1).Any())
        {
            // Defaults may refer to keys that only environments define.
            environments = environments.Where(static one => one != ConfigNames.DefaultEnvironment);
        }

        // The notes must not tell anything about configurations that the writer may not read.
        return from environment in environments
            let key = Stack(environment).With(path.Selector)
            select ResolvedView.Of(
                after,
                key,
                one =>
                    drafted.Contains(one)
                    || state.Rights.MayRead(one)
                    || ViewLayers.Find(state, key)?.IsShared(state.Rights, one) == true,
                withoutHidden: true
            );

        ViewKey Stack(string environment)
        {
            if (!isAlone)
            {
                return ViewKey.OfAll(after, path.Application, environment);
            }

            var names = new[] { ConfigNames.DefaultName, path.Name }.Distinct().ToList();
            return new(path.Application, environment, names, Labels.Empty);
        }
    }

    [GeneratedRegex(@"\$\{([^{}]*)\}", RegexOptions.CultureInvariant)]
    private static partial Regex Reference();
}
