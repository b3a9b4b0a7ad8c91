using Concord.WebConsole.Hosting;
using Microsoft.AspNetCore.Components;

namespace Concord.WebConsole.Shared;

/// <summary>A part of a page. It has the visit.</summary>
public abstract class Part : ComponentBase
{
    [CascadingParameter]
    public Visit Visit { get; set; } = null!;
}

/// <summary>
/// A page: markup for the model that its handler has made. It makes no calls itself, so it cannot fail half-way.
/// </summary>
public abstract class Page<TModel> : Part
{
    [Parameter]
    public TModel Model { get; set; } = default!;
}
