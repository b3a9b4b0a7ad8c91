namespace Concord.Registry.Model;

/// <summary>The limits of the registry, each with the reason for its value.</summary>
public static class RegistryLimits
{
    /// <summary>The length of a DNS label, because service names become part of addresses and metrics.</summary>
    public const int ServiceCharacters = 63;

    /// <summary>
    /// Long enough for the name of a pod with its namespace and port. A DNS name has at most 253 characters.
    /// </summary>
    public const int IdCharacters = 253;

    /// <summary>
    /// For zones, regions, versions, tags, endpoint names and metadata keys. These are short words that are compared.
    /// </summary>
    public const int WordCharacters = 63;

    /// <summary>The longest DNS name (RFC 1035, section 2.3.4).</summary>
    public const int HostCharacters = 253;

    /// <summary>A process listens on a few ports only.</summary>
    public const int Endpoints = 16;

    public const int Tags = 32;

    /// <summary>
    /// The tags that the summary of a service lists. Its instances can have 320,000 different ones, and the list of all
    /// services would then be too long for everybody.
    /// </summary>
    public const int TagsPerService = 2_000;

    public const int Metadata = 32;

    public const int MetadataValueCharacters = 512;

    /// <summary>Each new subscriber gets the whole view. With ten thousand instances of 4 KiB that is 40 MiB.</summary>
    public const int MetadataCharacters = 4096;

    /// <summary>Enough for a sentence that people read. Longer texts belong in a log.</summary>
    public const int ReasonCharacters = 512;

    /// <summary>The number of zones in maintenance. Each long list of instances reads all of them.</summary>
    public const int ZonesOut = 1_000;

    public const int AuthorCharacters = 200;

    public const int UrlCharacters = 2048;

    /// <summary>
    /// The URL of a check as it is sent, also if it is made from a path. A running check has several copies of it. One
    /// character can become nine when it is escaped, and usual web servers accept less than half of this.
    /// </summary>
    public const int EscapedUrlCharacters = Concord.Checks.HealthProbes.TargetCharactersMax;

    public const int WeightMax = 10_000;

    public const int WeightDefault = 100;

    /// <summary>
    /// To resolve a view, the server reads all instances of the service. This takes some milliseconds for this number.
    /// </summary>
    public const int InstancesPerService = 10_000;

    /// <summary>For lists and watches. Such an answer has some ten megabytes.</summary>
    public const int InstancesPerView = 50_000;

    /// <summary>
    /// For one registration stream. A large Dubbo provider has 5,000 interfaces, each with up to two protocols.
    /// </summary>
    public const int InstancesPerStream = 10_000;

    /// <summary>
    /// A client renews after a third of this time. Below two seconds, one garbage collection of the client could be too
    /// long.
    /// </summary>
    public const int TtlSecondsMin = 2;

    /// <summary>A service that needs a longer time should register a persistent instance.</summary>
    public const int TtlSecondsMax = 3600;

    public const int TtlSecondsDefault = 10;

    /// <summary>How often a write is planned again when other writers change the same instance.</summary>
    public const int WriteAttempts = 8;

    /// <summary>The checks of one instance. Frameworks register one for each endpoint, and few others.</summary>
    public const int Checks = 24;

    /// <summary>The stored requests of all checks of an instance. Web servers accept about 8 KiB of headers.</summary>
    public const int CheckRequestsBytes = 16 << 10;

    public const int CheckIntervalMsMin = 1_000;

    public const int CheckIntervalMsMax = 3_600_000;

    public const int CheckIntervalMsDefault = 10_000;

    public const int CheckTimeoutMsMin = 100;

    public const int CheckTimeoutMsMax = 60_000;

    public const int CheckTimeoutMsDefault = 2_000;

    public const int ThresholdMax = 100;

    public const int SuccessesBeforePassingDefault = 2;

    public const int FailuresBeforeCriticalDefault = 3;

    /// <summary>
    /// The share of healthy instances, in percent. Envoy's default is 50. A service with three instances that loses two
    /// of them would then send calls to all three, which surprises more than it helps.
    /// </summary>
    public const int PanicPercentDefault = 30;

    /// <summary>
    /// The longest time that a long poll waits for a change. Proxies end a request after a minute or more.
    /// </summary>
    public const int WaitSecondsMax = 300;
}
