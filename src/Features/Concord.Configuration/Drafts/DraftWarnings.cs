using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Drafts;

/// <summary>
/// Notes about what is allowed but often a mistake. The writer of a draft gets them at once, before it is published.
/// </summary>
internal static class DraftWarnings
{
    /// <summary>
    /// A draft for an application or environment that does not exist creates it. The name may be misspelt, so the
    /// writer gets a note.
    /// </summary>
    public static void Announce(ConfigState state, ConfigPath path, List<string> notes)
    {
        if (state.Exists(path.Application, path.Environment))
        {
            return;
        }

        var environments = state
            .EnvironmentsWithDrafts(path.Application)
            .Where(environment => state.Rights.MayReadSome(path.Application, environment));
        if (!environments.Any())
        {
            // The very first application cannot be a misspelling of another.
            var applications = state.VisibleApplications().Where(name => name != path.Application);
            if (applications.Any())
            {
                Add(
                    $"'{path.Application}' is a new application.",
                    NearestName.Of(path.Application, applications, state.Checkpoint)
                );
            }
        }
        else if (path.Environment != ConfigNames.DefaultEnvironment)
        {
            Add(
                $"'{path.Environment}' is a new environment of '{path.Application}', "
                    + $"beside {string.Join(", ", environments.Take(10))}.",
                NearestName.Of(path.Environment, environments, state.Checkpoint)
            );
        }

        void Add(string news, string? nearest) =>
            notes.Add(nearest is null ? news : $"{news} Did you mean '{nearest}'?");
    }

    public static void CompareFormats(ConfigDocument? before, ConfigDocument? after, List<string> notes)
    {
        if (before is { Content.Length: > 0 } && after is not null && before.Format != after.Format)
        {
            notes.Add(
                $"The document was {before.Format.Word()} and becomes {after.Format.Word()}. Is it the right file?"
            );
        }
    }

    /// <summary>A list and a numbered group have the same keys, so the differences do not show this change.</summary>
    public static void CompareLists(ConfigPath path, ConfigDocument? before, ConfigDocument? after, List<string> notes)
    {
        if (path.IsImports || before is null || after is null)
        {
            return;
        }

        try
        {
            notes.AddRange(Changed(before.Parse(path.Name), after.Parse(path.Name), null).Take(3));
        }
        catch (ConfigException)
        {
            // Another version of the server stored a text that this one cannot read. There is nothing to compare.
        }

        static IEnumerable<string> Changed(ConfigNode old, ConfigNode now, string? key)
        {
            if (key is not null && old.IsList != now.IsList && old.TryGet("0", out _) && now.TryGet("0", out _))
            {
                var change = now.IsList ? "a group and becomes a list" : "a list and becomes a group";
                return
                [
                    $"'{ConfigNames.Shorten(key)}' was {change}. "
                        + "A list replaces what lower layers have there, and a group is merged with their group.",
                ];
            }

            return now.Children.SelectMany(child =>
                old.TryGet(child.Name, out var was) ? Changed(was, child, KeyText.Join(key, child.Name)) : []
            );
        }
    }

    /// <summary>In environment variables two underscores mean ':'. In a key, they belong to the name.</summary>
    public static void CheckKeys(IEnumerable<string> keys, List<string> notes)
    {
        foreach (var key in keys.Where(static key => key.Trim('_').Contains("__", StringComparison.Ordinal)).Take(3))
        {
            notes.Add(
                $"'{ConfigNames.Shorten(key)}' is one key with underscores in its name. "
                    + $"Only environment variables use '__' for ':'; "
                    + $"did you mean '{ConfigNames.Shorten(key.Replace("__", ":", StringComparison.Ordinal))}'?"
            );
        }
    }
}
