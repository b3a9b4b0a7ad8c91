using Concord.Documents.Formats;

namespace Concord.Migration.Model;

/// <summary>How a document overrides the lower ones in the old system.</summary>
public enum OverrideRule
{
    /// <summary>Key by key, also inside lists, as in .NET.</summary>
    ByKey,

    /// <summary>A list is replaced as a whole, and <c>maxSize</c> overrides <c>max-size</c>.</summary>
    Spring,

    /// <summary>Each group at the top is replaced as a whole, as a feature flag is.</summary>
    ByGroup,

    /// <summary>Environment variables. They also override the keys of Spring's files that they spell.</summary>
    Variables,
}

/// <param name="Origin">Where it is in the export, for messages.</param>
public sealed record SourceDocument(string Origin, IReadOnlyList<Setting> Settings)
{
    public OverrideRule Rule { get; init; }

    /// <summary>The text with its comments. It is stored if Concord reads the right settings from it.</summary>
    public ConfigDocument? Original { get; init; }

    /// <summary>Null unless clients of the old system ask for it by name.</summary>
    public SourceSection? Section { get; init; }

    /// <summary>True for content without settings. It is one value, named after its configuration.</summary>
    public bool IsText => Original?.Format == ConfigFormat.Text;

    internal static SourceDocument OfText(string origin, string text) =>
        new(origin, [new([new("")], text)]) { Original = new(ConfigFormat.Text, text) };

    internal SourceDocument Select(Func<Setting, Setting> change) =>
        this with
        {
            Settings = [.. Settings.Select(change)],
        };
}
