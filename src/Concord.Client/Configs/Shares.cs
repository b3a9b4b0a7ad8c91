namespace Concord.Client.Configs;

/// <summary>An application that is shared with some importers.</summary>
public sealed class ApplicationShare
{
    /// <summary>The shared application.</summary>
    public string Application { get; init; } = "";

    /// <summary>The pattern for the importers.</summary>
    public string With { get; init; } = "";

    /// <summary>Who has shared it. Empty if the caller may not read the application.</summary>
    public string Author { get; init; } = "";

    /// <summary>When it was shared.</summary>
    public DateTimeOffset Time { get; init; }
}

/// <summary>What adding or removing a share does.</summary>
public sealed class ShareResult
{
    /// <summary>False if the share was there already.</summary>
    public bool Changed { get; init; }

    /// <summary>Nothing was written.</summary>
    public bool DryRun { get; init; }

    /// <summary>The present importers that get or lose the share.</summary>
    public IReadOnlyList<string> Importers { get; init; } = [];

    /// <summary>How many more there are, such as those that the caller may not read.</summary>
    public int OtherImporters { get; init; }

    /// <summary>The connected instances that need the share, as far as the caller may see them.</summary>
    public IReadOnlyList<UnsharedInstances> LockedOut { get; init; } = [];

    /// <summary>The number of all such instances.</summary>
    public int LockedOutInstances { get; init; }

    /// <summary>Members that did not answer. Their instances are not counted.</summary>
    public IReadOnlyList<string> Silent { get; init; } = [];
}

/// <summary>The instances of one user in one environment that need a share.</summary>
public sealed class UnsharedInstances
{
    /// <summary>The importer.</summary>
    public string Application { get; init; } = "";

    /// <summary>The importer's environment.</summary>
    public string Environment { get; init; } = "";

    /// <summary>The user that they have signed in as.</summary>
    public string User { get; init; } = "";

    /// <summary>Their number.</summary>
    public int Instances { get; init; }
}
