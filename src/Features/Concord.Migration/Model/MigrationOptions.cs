namespace Concord.Migration.Model;

/// <summary>What an export does not record, because the old system kept it in its clients.</summary>
public sealed record MigrationOptions
{
    /// <summary>Names that are applications. A single one also owns the settings that name no application.</summary>
    public IReadOnlyList<string> Applications { get; init; } = [];

    /// <summary>Names that are profiles. <c>prod,mysql</c> is a combination that services activate together.</summary>
    public IReadOnlyList<string> Profiles { get; init; } = [];

    /// <summary>Names whose settings all services read, besides <c>application</c>.</summary>
    public IReadOnlyList<string> Shared { get; init; } = [];

    /// <summary>The environment of the settings that name none. Null for the defaults.</summary>
    public string? Environment { get; init; }

    /// <summary>The namespace id that Nacos clients send. Null for the environment, or else the public one.</summary>
    public string? Namespace { get; init; }

    /// <summary>The folder of Consul that holds the applications.</summary>
    public string? Prefix { get; init; }

    /// <summary>The <c>search-paths</c> of a Config Server. Empty if they are not known.</summary>
    public IReadOnlyList<string> SearchPaths { get; init; } = [];

    public EarlierParts Earlier { get; init; } = EarlierParts.None;

    internal string? OnlyApplication => Applications is [var only] ? only : null;
}
