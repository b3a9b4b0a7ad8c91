namespace Concord.Protocol.V1;

/// <summary>What a report may say about <see cref="Pods"/>. Servers keep no more.</summary>
public static class PodLimits
{
    /// <summary>About 30 KiB with usual names. Further pods are only counted.</summary>
    public const int Listed = 500;

    /// <summary>More than a cluster of Kubernetes can run.</summary>
    public const int Counted = 1_000_000;

    /// <summary>One of IPv4 and one of IPv6.</summary>
    public const int Addresses = 2;

    /// <summary>Of a name or an address. Kubernetes allows no more.</summary>
    public const int Characters = 253;
}
