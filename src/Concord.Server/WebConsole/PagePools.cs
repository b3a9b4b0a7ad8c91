using Concord.Admission;
using Microsoft.AspNetCore.Components.RenderTree;

namespace Concord.Server.WebConsole;

/// <summary>The array pools that rendering fills: a page takes 40 bytes for each element, attribute and text.</summary>
internal static class PagePools
{
    public static void DropLarge()
    {
#pragma warning disable BL0006 // Only the pools of these types are used, not their members.
        PooledArrays.DropLarge<RenderTreeFrame>();
        PooledArrays.DropLarge<RenderTreeEdit>();
#pragma warning restore BL0006
    }
}
