namespace Concord.Configuration.Model;

/// <summary>Why no connected instance can be the canary of a release.</summary>
public enum Vacancy
{
    /// <summary>Nobody misses an instance whose settings the release changes.</summary>
    Nobody,

    /// <summary>Such instances have just stopped, or a member has just restarted and lost its list.</summary>
    Returning,

    /// <summary>Such instances are lost or refused, or a member does not answer.</summary>
    Lost,

    /// <summary>Such instances have just connected, and have not reported yet.</summary>
    Starting,
}
