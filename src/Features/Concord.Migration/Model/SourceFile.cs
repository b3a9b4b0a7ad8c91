using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Migration.Model;

/// <summary>What the clients of the old system get under one name.</summary>
/// <param name="Name">As in <see cref="Documents.Foreign.ForeignDocument"/>.</param>
public sealed record SourceFile(string Name, ConfigFormat Format)
{
    public bool IsPublic { get; init; }

    /// <summary>A namespace of Apollo whose export does not say whether it is public.</summary>
    public bool MayBePublic { get; init; }

    public string? DeclaredType { get; init; }

    public string? InstanceEnvironment { get; init; }

    public bool IsStrict { get; init; }

    public bool HasByteOrderMark { get; init; }

    /// <summary>For a name that has keys instead of a text: these keys and their values, in order.</summary>
    public IReadOnlyList<KeyValuePair<string, string>>? Items { get; init; }
}

/// <summary>A file, or a part of one between two lines <c>---</c>. It becomes one document.</summary>
public sealed class SourceSection(SourceFile file, SourceDocument source, ConfigDocument text, string profiles)
{
    public SourceFile File { get; internal set; } = file;

    public SourceDocument Source => source;

    public ConfigDocument Text => text;

    /// <summary>Its condition. Empty if it has none.</summary>
    public string Profiles => profiles;

    /// <summary>The main document of the layer that it belongs to.</summary>
    public ConfigPath? Home { get; internal set; }

    /// <summary>The environment of the file's parts without a condition.</summary>
    public string? Base { get; internal set; }

    /// <summary>Where it applies, if that is not simply its home. Empty if no known environment activates it.</summary>
    public IReadOnlyList<string>? Environments { get; internal set; }
}
