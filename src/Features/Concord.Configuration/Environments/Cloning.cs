using Concord.Configuration.Drafts;
using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Environments;

/// <summary>Drafts a copy of an environment or an application, without what belongs to the original alone.</summary>
internal static class Cloning
{
    /// <returns>How the effective values of the drafts differ from those of the original.</returns>
    public static CloneDifferences Plan(DraftBatch batch, ScopeName from, ScopeName to, ScopeDrafts result)
    {
        var state = batch.State;
        if (from.Environment is null != to.Environment is null)
        {
            throw Refusal.Invalid(
                $"{from} cannot be cloned to {to}.",
                "to",
                "Name two applications, or two environments as APP/ENV."
            );
        }

        (from, to) = (from.Require(state, ConfigurationRight.Read), to.Require(state, ConfigurationRight.Edit));
        var heads = from.Heads(state).FindAll(static head => !head.Removed);
        if (heads.Count == 0)
        {
            throw NothingToPublish.Error($"Nothing is published in {from}.", "Publish or restore it first.");
        }

        if (
            state.AllHeads(to.Application, to.Environment).Any(static head => !head.Removed)
            || state.DraftPaths(to.Application, to.Environment).Any()
        )
        {
            throw Refusal.Of(
                ConfigErrorCode.Conflict,
                $"{to} exists already.",
                "Choose another name, or copy values with 'concord config promote'.",
                "to"
            );
        }

        var marks = EnvironmentKeys.Of(state, from.Application);
        var staying = from.Environment == to.Environment ? new([]) : marks.Patterns();
        List<(ConfigPath From, PlannedChange Copy)> copies = [];
        foreach (var head in heads)
        {
            var path = state.Spelled(
                head.Path with
                {
                    Application = to.Application,
                    Environment = to.Environment ?? head.Path.Environment,
                }
            );
            var document = state.Document(head)!;
            var skipped = SecretSealer
                .ValuesOf(path, document)
                .Where(one => SecretMask.IsIn(one.Value.Text) || staying.Includes(one.Key))
                .Select(one => new SkippedKey(
                    path,
                    one.Key,
                    SecretMask.IsIn(one.Value.Text) ? StayReason.Secret : StayReason.EnvironmentKey
                ))
                .ToList();
            result.Skipped.AddRange(skipped);
            var copy =
                skipped.Count == 0
                    ? document
                    : DraftBatch.Naming(path, () =>
                        Without(state, document, path.Name, skipped.ConvertAll(static one => one.Key))
                    );
            copies.Add((head.Path, new(path, copy)));
        }

        if (from.Environment is not null)
        {
            var inherited = new InheritedValues(state, new(from.Application, from.Environment), staying);
            inherited.AddTo(copies, new(to.Application, to.Environment!), result);
        }

        var after = state.With(copies.Select(static one => one.Copy));
        var differences = new CloneDifferences(state, after, result.Skipped);
        foreach (var (origin, (path, copy)) in copies)
        {
            var document = copy!;
            foreach (var flag in LostAudiences.Of(state, origin, after, path))
            {
                var off = FlagNodes.Scalar("enabled", "false", ScalarKind.Boolean);
                document = DraftBatch.Naming(path, () => FlagWriter.Put(document, flag, off, state.Checkpoint));
                differences.Ignore(path, flag);
                result.Notes.Add(
                    $"The flag '{flag}' is off in {path}, because its audience in {origin} is not copied."
                );
            }

            result.Put(batch, path, null, document);
        }

        if (to.Environment is null)
        {
            CopyRules(batch, from.Application, to.Application, marks, result);
        }

        foreach (var (origin, (path, _)) in copies.DistinctBy(static one => one.From.Environment))
        {
            differences.Compare(new(origin.Application, origin.Environment), new(path.Application, path.Environment));
        }

        return differences;
    }

    private static void CopyRules(DraftBatch batch, string from, string to, EnvironmentKeys marks, ScopeDrafts result)
    {
        if (marks.Keys.Count > 0)
        {
            marks.WriteTo(batch, to);
        }

        if (StoredSchema.Find(batch.State, from) is not { } schema || StoredSchema.Find(batch.State, to) is not null)
        {
            return;
        }

        if (batch.State.Rights.Has(ConfigurationRight.Owner, to, NamePattern.Any))
        {
            batch.WriteSchema(to, schema);
        }
        else
        {
            result.Notes.Add($"The schema is not copied, because only an owner of '{to}' may set it.");
        }
    }

    /// <summary>Where single keys cannot be removed, as in XML, their values become empty.</summary>
    private static ConfigDocument Without(ConfigState state, ConfigDocument document, string name, List<string> keys)
    {
        try
        {
            return SettingsCopy.Remove(document, name, keys, state.Checkpoint);
        }
        catch (ConfigException e) when (e.Error.Code is ConfigErrorCode.CannotEdit or ConfigErrorCode.UnknownKey)
        {
            return ValueReplacer.Replace(
                document,
                name,
                keys.ToDictionary(static key => key, static _ => ""),
                state.Checkpoint
            );
        }
    }
}
