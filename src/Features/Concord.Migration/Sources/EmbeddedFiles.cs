using System.Buffers;
using System.Text.RegularExpressions;
using Concord.Documents.Formats;
using Concord.Migration.Input;
using Concord.Migration.Model;

namespace Concord.Migration.Sources;

/// <summary>Files that are stored as the value of a key, in Consul or in a ConfigMap.</summary>
internal static partial class EmbeddedFiles
{
    private static readonly SearchValues<char> FileSyntax = SearchValues.Create(" \n={[<");

    /// <summary>False for a setting such as <c>app.env: production</c>.</summary>
    public static bool IsFile(string name, string content) =>
        Contents.FormatOf(Path.GetExtension(name)) is not null && HasFileSyntax(content);

    public static bool HasFileSyntax(string content) => content.AsSpan().ContainsAny(FileSyntax);

    /// <summary>The files that frameworks load become 'application'. The others keep their names.</summary>
    /// <param name="siblings">The names of all files beside it, with its own.</param>
    public static IEnumerable<Layer> Layers(
        SourceSet set,
        string application,
        string origin,
        string name,
        string content,
        IEnumerable<string> siblings
    )
    {
        var format = Contents.FormatOf(Path.GetExtension(name)) ?? ConfigFormat.Text;
        var isJava = name.StartsWith("application", StringComparison.Ordinal) || Contents.HasSpringKeys(content);
        var documents = Contents.ReadOrKeep(set, origin, content, format, isJava);
        var stem = Contents.StemOf(name);
        var loaded = LoadedFile().Match(name);
        if (!documents[0].IsText && (loaded.Success || Names.Comparer.Equals(stem, application)))
        {
            var profile = loaded.Groups["profile"];
            return SpringLayers.Of(set, application, profile.Success ? profile.Value : null, documents);
        }

        var isUnique = stem != "application" && siblings.Count(other => Contents.StemOf(other) == stem) == 1;
        return documents.Select(one => new Layer(application, null, one)
        {
            Name = Names.Configuration(isUnique ? stem : name),
        });
    }

    [GeneratedRegex(
        @"\A(?:(?:application(?:-(?<profile>.+))?|appsettings(?:\.(?<profile>.+))?)\.\w+|\.env)\z",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex LoadedFile();
}
