namespace Concord.Client.Configs;

/// <summary>The format of a configuration's document.</summary>
public enum DocumentFormat
{
    /// <summary>No format is given.</summary>
    Unspecified,
    Json,
    Yaml,
    Properties,
    Toml,
    Xml,

    /// <summary>The whole text is one value under the configuration's name.</summary>
    Text,
    Ini,

    /// <summary>The lines KEY=VALUE of a .env file.</summary>
    Env,
}

/// <summary>The document of a configuration as it was written, with its comments and the order of its keys.</summary>
public sealed record ConfigurationDocument(DocumentFormat Format, string Content)
{
    /// <summary>
    /// True: <c>${…}</c> stays as it is, for the program that reads the document. False: <c>${other:key}</c> is
    /// replaced by the value of that key. Null: as the configuration had it before. For a new configuration, the server
    /// decides by the content.
    /// </summary>
    public bool? KeepsReferences { get; init; }

    /// <summary>For a write: keys or groups that become secret; '*' stands for any text. Each must match a value. A
    /// document that is read has a <see cref="Protocol.V1.SecretMask"/> for each secret.</summary>
    public IReadOnlyList<string>? SecretKeys { get; init; }
}
