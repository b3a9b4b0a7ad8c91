using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;

namespace Concord.Precompile;

/// <summary>
/// Removes the hint <c>AggressiveOptimization</c> from a few methods of .NET. A method with this hint is never compiled
/// ahead of time, so each start would wait for it. docs/design/0031-what-is-published.md.
/// </summary>
internal static class OptimizationHints
{
    /// <summary>A method's row has its address in 4 bytes, and then these flags (ECMA-335, II.22.26).</summary>
    private const int FlagsOffset = 4;

    /// <summary>The types are named, because other parts of .NET may need the hint to work correctly.</summary>
    private static readonly (string Assembly, string Type)[] Types =
    [
        ("System.Private.CoreLib", "AsyncTaskMethodBuilder`1"),
        ("Microsoft.AspNetCore.Server.Kestrel.Core", "HttpRequestHeaders"),
    ];

    /// <param name="folder">The trimmer's copies of the assemblies.</param>
    public static void RemoveIn(string folder)
    {
        foreach (var (assembly, type) in Types)
        {
            Remove(Path.Combine(folder, assembly + ".dll"), type);
        }
    }

    private static void Remove(string path, string typeName)
    {
        using var image = new PEReader(new MemoryStream(File.ReadAllBytes(path)));
        var metadata = image.GetMetadataReader();
        var table = image.PEHeaders.MetadataStartOffset + metadata.GetTableMetadataOffset(TableIndex.MethodDef);
        var rowBytes = metadata.GetTableRowSize(TableIndex.MethodDef);
        var methods = metadata
            .TypeDefinitions.Select(metadata.GetTypeDefinition)
            .Where(type => metadata.StringComparer.Equals(type.Name, typeName))
            .SelectMany(static type => type.GetMethods());

        using var file = new BinaryWriter(File.OpenWrite(path));
        foreach (var method in methods)
        {
            var flags = metadata.GetMethodDefinition(method).ImplAttributes;
            if (flags.HasFlag(MethodImplAttributes.AggressiveOptimization))
            {
                file.Seek(
                    table + ((MetadataTokens.GetRowNumber(method) - 1) * rowBytes) + FlagsOffset,
                    SeekOrigin.Begin
                );
                file.Write((ushort)(flags & ~MethodImplAttributes.AggressiveOptimization));
            }
        }
    }
}
