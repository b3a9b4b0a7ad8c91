namespace Concord.Migration.Serving;

/// <summary>The order in which Spring Boot loads what <c>spring.config.import</c> names, each file once.</summary>
/// <typeparam name="T">A document of a file.</typeparam>
/// <param name="fileOf">The file of a document.</param>
/// <param name="importsOf">The files that a document imports, lowest first.</param>
/// <param name="load">The documents of a file that apply, lowest first.</param>
internal sealed class SpringImports<T>(
    Func<T, string> fileOf,
    Func<T, IEnumerable<string>> importsOf,
    Func<string, IEnumerable<T>> load
)
{
    /// <summary>Each imported file is a look-up and a level of recursion.</summary>
    private const int FilesMax = 256;

    /// <summary>An import lies just above its importer, and its variants above the profiles' files.</summary>
    /// <param name="plain">The documents of the files without a profile, lowest first.</param>
    /// <param name="specific">Those of the profiles' files, lowest first.</param>
    public List<T> Follow(IReadOnlyList<T> plain, IReadOnlyList<T> specific, IReadOnlyList<string> profiles)
    {
        var (loaded, variants) = (plain.Select(fileOf).ToHashSet(), new List<string>());
        var limit = loaded.Count + specific.Count + FilesMax;
        var lower = With(plain, variants);
        var own = specific.Where(one => !loaded.Contains(fileOf(one))).ToList();
        loaded.UnionWith(own.Select(fileOf));
        var upper = With(Load(variants), null);
        return [.. lower, .. With(own, null), .. upper];

        List<T> Load(IEnumerable<string> files) =>
            [.. files.Where(file => loaded.Count < limit && loaded.Add(file)).SelectMany(load)];

        // The highest document goes first, so that it gets a file that several import.
        List<T> With(IReadOnlyList<T> documents, List<string>? later)
        {
            var all = new List<T>();
            foreach (var document in documents.Reverse())
            {
                var files = importsOf(document).ToList();
                var ofProfiles = files.SelectMany(file => profiles.Select(one => SpringPaths.Variant(file, one)));
                later?.InsertRange(0, ofProfiles);
                all.InsertRange(0, [document, .. With(Load(later is null ? files.Concat(ofProfiles) : files), later)]);
            }

            return all;
        }
    }
}

/// <summary>The paths of files within a repository.</summary>
internal static class SpringPaths
{
    private const string Optional = "optional:";

    public static string Variant(string file, string profile) =>
        $"{file[..^Path.GetExtension(file).Length]}-{profile}{Path.GetExtension(file)}";

    /// <summary>Null unless the location of an import is one settings file, relative to its importer.</summary>
    public static string? Resolve(string folder, string location)
    {
        location = location.StartsWith(Optional, StringComparison.Ordinal) ? location[Optional.Length..] : location;
        if (
            location.StartsWith('/')
            || location.AsSpan().ContainsAny(":*$;")
            || !SpringSources.Extensions.Contains(Path.GetExtension(location).TrimStart('.'))
        )
        {
            return null;
        }

        var parts = new List<string>();
        foreach (var part in $"{folder}/{location}".Split('/').Where(static one => one is not ("" or ".")))
        {
            if (part != "..")
            {
                parts.Add(part);
            }
            else if (parts.Count > 0)
            {
                parts.RemoveAt(parts.Count - 1);
            }
        }

        return string.Join('/', parts);
    }
}
