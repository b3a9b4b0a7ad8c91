using Concord.Configuration.Storage;
using Concord.Documents.Foreign;

namespace Concord.Configuration.Resolution;

/// <summary>
/// The settings of a foreign document. Its clients stack documents themselves, so they get values that the merged view
/// hides.
/// </summary>
/// <param name="Part">
/// That part alone, with the documents whose values are set in its text. Null is the answer of Spring's API, which
/// stacks all files of the view in its own order.
/// </param>
public sealed record ForeignView(ViewKey View, NamedPart? Part)
{
    /// <summary>SYSTEM:NAME, for people.</summary>
    internal string NameIn(ForeignIndex names) =>
        Part is null
            ? $"{ForeignSystems.Spring}:/{View.Application}/{View.Environment}"
            : string.Join(", ", names.Of(Part.Path).Where(name => name.System == Part.System));

    internal ResolvedView Resolve(ConfigState state) => ResolvedView.Of(state, View, LayersIn(state));

    internal ViewLayers LayersIn(ConfigState state)
    {
        var view = ViewLayers.Of(state, View);
        if (Part is null)
        {
            return view.With(SpringOrder.Of(state.ForeignNames, view.Layers));
        }

        if (View.StateIn(state).Head(Part.Path) is not { Removed: false } head)
        {
            return view.With([]);
        }

        var paths = view.Layers.Select(static layer => layer.Head.Path);
        var above = state.ForeignNames.Above(Part.System, Part.Path, paths).ToHashSet();
        return view.With([new(head, LayerKind.Default), .. view.Layers.Where(one => above.Contains(one.Head.Path))]);
    }
}
