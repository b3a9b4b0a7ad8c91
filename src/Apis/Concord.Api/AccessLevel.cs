namespace Concord.Api;

/// <summary>Who may reach an endpoint while access control is on.</summary>
public enum AccessLevel
{
    /// <summary>Users with the role root.</summary>
    Root,

    /// <summary>Any user. The feature checks the permissions on the data.</summary>
    User,

    /// <summary>Anybody. The handler identifies the caller itself if it has to.</summary>
    Open,
}
