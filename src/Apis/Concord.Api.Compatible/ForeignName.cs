using Concord.Configuration.Resolution;

namespace Concord.Api.Compatible;

/// <summary>A name of another system. What it means depends on what is published.</summary>
internal interface IForeignName<T>
{
    /// <summary>
    /// Whether a release of an application can give the name a meaning. The function outlives the request.
    /// </summary>
    Func<string, bool>? DependsOn => null;

    T Read(Reading reading);
}

/// <summary>A name that whole fleets follow, so that its readers form <see cref="ReaderGroups"/>.</summary>
internal interface IFollowedName<T> : IForeignName<T>
{
    /// <summary>All that the answer depends on besides the caller and the instance. It needs value equality.</summary>
    object Question { get; }

    InstanceIdentity Instance { get; }

    long BytesOf(T answer);
}
