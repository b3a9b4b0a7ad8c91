using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Migration.Model;
using Concord.Migration.Serving;
using Concord.Protocol.V1;

namespace Concord.Configuration.Releases;

/// <summary>
/// A foreign name decides which services get a document, whatever its environment is. So only an owner of the names may
/// change that, also by way of a condition in the text.
/// </summary>
public sealed class ForeignNamePolicy : IChangePolicy
{
    internal static bool MayName(ConfigRights rights) =>
        rights.Has(ConfigurationRight.Owner, NameList.Application, "*");

    public void Apply(ChangeContext context)
    {
        var changesNames = context.Change.Paths.Any(NameList.IsList);
        var names = changesNames ? NamesAfter(context) : context.Before.ForeignNames;
        WarnOfCopies(context);
        var added = changesNames ? names.All.Where(one => !IsKnown(context.Before.ForeignNames, one)) : [];
        foreach (var name in added.Union(context.Change.Paths.SelectMany(names.Of)))
        {
            foreach (var part in name.Parts)
            {
                if (context.After.PublishedDocument(part.Path) is { } document && !Fits(name, part, document))
                {
                    throw Refusal.Invalid(
                        $"{part.Path} is a part of {name}. It must stay one document in {name.Format.Word()}, for "
                            + (part.Profiles.Length == 0 ? "all profiles." : $"the profiles '{part.Profiles}'."),
                        "targets",
                        (part.Profiles.Length == 0 ? "Remove any 'on-profile'" : $"Keep '{part.Key}' with that value")
                            + $", or change its entry in {NameList.Application}/{name.System} too."
                    );
                }
            }
        }
    }

    /// <summary>A value that a migration has copied does not follow its origin.</summary>
    private static void WarnOfCopies(ChangeContext context)
    {
        var changed = context
            .Change.Documents.Where(one =>
                context.Before.ForeignNames.Of(one.Path).Any() && context.Visibility.MaySee(one.Path)
            )
            .SelectMany(static one => KeyDiff.Of(one.Path, one.Before, one.After), static (_, change) => change.Key)
            .ToHashSet(KeyText.Identity);
        var applications =
            changed.Count == 0 ? [] : context.Affected.Select(static scope => scope.Application).Distinct();
        var warnings =
            from application in applications
            from head in context.Before.AllHeads(application)
            where
                head is { Removed: false, Path.IsCopies: true }
                && context.Before.Rights.MayRead(head.Path)
                && !context.Change.Paths.Contains(head.Path)
            let keys = FlatSettings
                .Of(context.Before.Tree(head))
                .Select(static one => one.Key)
                .Where(changed.Contains)
                .Select(static key => $"'{ConfigNames.Shorten(key)}'")
                .ToList()
            where keys.Count > 0
            select $"{head.Path} repeats {Refusal.Some(keys)}. "
                + "If that is a copy of this value, change it there too.";
        foreach (var warning in warnings.Take(ConfigLimits.ProblemsListed))
        {
            context.Warn(warning);
        }
    }

    private static ForeignIndex NamesAfter(ChangeContext context)
    {
        context.Before.Rights.Require(ConfigurationRight.Owner, NameList.Application, "*");
        foreach (
            var list in context.Change.Documents.Where(static one => NameList.IsList(one.Path) && one.After is not null)
        )
        {
            NameList.Parse(list.Path, list.After!.Parse(list.Path.Name));
        }

        var names = ForeignIndexCache.Read(context.After);
        return names.Duplicate is { } twice
            ? throw Refusal.Of(
                ConfigErrorCode.Conflict,
                $"Two documents would have the name {twice}.",
                $"Remove one entry from the lists in {NameList.Application}/{twice.System}.",
                "targets"
            )
            : names;
    }

    private static bool IsKnown(ForeignIndex before, ForeignDocument name) =>
        before.Find(name.System, name.Name) is { } known
        && known.Format == name.Format
        && known.Parts.SequenceEqual(name.Parts);

    /// <summary>No diff of keys shows a condition, so it must be the recorded one as the old clients read it.</summary>
    private static bool Fits(ForeignDocument name, ForeignPart part, ConfigDocument document)
    {
        if (document.Format != name.Format || name.Format is not (ConfigFormat.Yaml or ConfigFormat.Properties))
        {
            // A text that Concord cannot read is a section beside the file's first part, with the same editors.
            return name.Parts is [{ Profiles: "" }]
                || (document.Format == ConfigFormat.Text && part.Path.IsConditional);
        }

        try
        {
            return ForeignValues.PartOf(part.Path, document.Text, document.Format) == part;
        }
        catch (MigrationException)
        {
            return false;
        }
    }
}
