using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Environments;

/// <summary>
/// Copies the values that an environment inherits and its clone would not. An import always has the environment of its
/// importer, so web/pr-17 cannot import platform/dev. <see cref="CloneDifferences"/> reports what is not copied.
/// </summary>
/// <param name="staying">The keys for which the clone needs its own values.</param>
internal sealed class InheritedValues(ConfigState state, Scope from, KeyPatterns staying)
{
    private const string Name = ConfigNames.DefaultName;

    private static readonly ConfigDocument Empty = new(ConfigFormat.Json, "{\n}\n");

    /// <summary>Adds the values, as they are written, to the main configuration among the copies.</summary>
    public void AddTo(List<(ConfigPath From, PlannedChange Copy)> copies, Scope to, ScopeDrafts result)
    {
        var source = ResolvedView.Of(state, KeyOf(from));
        var target = ResolvedView.Of(state.With(copies.Select(static one => one.Copy)), KeyOf(to));
        if (!CloneDifferences.MaySee(state.Rights, source.Layers, target.Layers))
        {
            return;
        }

        var path = MainOf(to);
        var index = copies.FindIndex(one => one.Copy.Path == path);
        var own = index < 0 ? null : copies[index].Copy.Document;
        var document = own;
        foreach (
            var units in Missing(source, target, path, result).GroupBy(static one => one.Layer, static one => one.Unit)
        )
        {
            if (Copy(source, units.Key, document, [.. units]) is { } copied)
            {
                document = copied;
                result.Notes.Add(
                    $"{path} gets copies of these keys of {source.Layers.Layers[units.Key].Head.Path}, and will not "
                        + $"follow their changes there: {Refusal.Some([.. units.Select(ConfigNames.Shorten)])}."
                );
            }
        }

        if (document != own)
        {
            copies.RemoveAll(one => one.Copy.Path == path);
            copies.Insert(0, (MainOf(from), new(path, document)));
        }
    }

    private static ViewKey KeyOf(Scope scope) => new(scope.Application, scope.Environment, [Name], Labels.Empty);

    private static ConfigPath MainOf(Scope scope) => new(scope.Application, scope.Environment, Name, Labels.Empty);

    private static HashSet<(string, string, ScalarKind)> AsWritten(
        ResolvedView view,
        IEnumerable<ResolvedSetting> unit
    ) => [.. unit.Select(one => (one.Key, one.Raw.Text, view.TypeOf(one)))];

    /// <summary>The values and lists to copy, each with the layer of the source that has it.</summary>
    private IEnumerable<(string Unit, int Layer)> Missing(
        ResolvedView source,
        ResolvedView target,
        ConfigPath path,
        ScopeDrafts result
    )
    {
        var unitOf = Promotion.UnitsOf(source, target);
        var present = target.Settings.ToLookup(one => unitOf(one.Key), KeyText.Identity);
        foreach (var unit in source.Settings.GroupBy(one => unitOf(one.Key), KeyText.Identity))
        {
            if (
                unit.Select(static one => one.Raw.Layer).Distinct().ToList() is not [var layer]
                || !IsInherited(source.Layers.Layers[layer].Head.Path)
                || AsWritten(source, unit).SetEquals(AsWritten(target, present[unit.Key]))
                // Somebody has chosen this value for the new environment, as in platform/staging.
                || present[unit.Key]
                    .Any(one =>
                        target.Layers.Layers[one.Raw.Layer].Kind == LayerKind.ImportedEnvironment
                        && from.Environment != path.Environment
                    )
            )
            {
                continue;
            }

            var stays =
                unit.Any(static one => SecretMask.IsIn(one.Raw.Text)) ? StayReason.Secret
                : unit.Any(one => staying.Includes(one.Key)) ? StayReason.EnvironmentKey
                : StayReason.None;
            if (stays == StayReason.None)
            {
                yield return (unit.Key, layer);
            }
            else
            {
                result.Skipped.Add(new(path, unit.Key, stays));
            }
        }
    }

    /// <summary>Flags are read without the main configuration, so a copy there would have no effect.</summary>
    private bool IsInherited(ConfigPath layer) =>
        new Scope(layer.Application, layer.Environment) != from && layer.Name != FlagDocuments.Name;

    /// <returns>Null if the document cannot hold the keys.</returns>
    private ConfigDocument? Copy(ResolvedView source, int layer, ConfigDocument? target, List<string> units)
    {
        var (origin, keys) = (source.Layers.Layers[layer].Head, units.ToHashSet(KeyText.Identity));
        try
        {
            // A .properties document would turn the numbers of a YAML document into strings.
            if (target is not null && origin.Format.HasTypes() && !target.Format.HasTypes())
            {
                var all = FlatSettings.Of(target.Parse(Name)).SelectMany(static one => KeyText.Upwards(one.Key));
                target = SettingsCopy.Into(Empty, target, Name, all.ToHashSet(KeyText.Identity), state.Checkpoint);
            }

            return SettingsCopy.Into(target ?? Empty, state.Document(origin)!, Name, keys, state.Checkpoint);
        }
        catch (ConfigException e) when (e.Error.Code == ConfigErrorCode.CannotEdit)
        {
            return null;
        }
    }
}
