namespace Concord.Extensions.Usage;

/// <summary>How one key is read. Readers take no lock; a lost update only delays the next report.</summary>
internal sealed class TrackedKey
{
    /// <summary>The period of the first direct read, or 0.</summary>
    public int FirstPeriod { get; set; }

    /// <summary>It was read directly in a later period too.</summary>
    public bool IsReadAgain { get; set; }

    /// <summary>It went into an options object that is never made again.</summary>
    public bool IsKept { get; set; }

    /// <summary>It has had a value. A removed item of a list is not a missing key.</summary>
    public bool WasSet { get; set; }

    /// <summary>The value that is in use if <see cref="IsFixed"/>.</summary>
    public string? FixedValue { get; set; }

    /// <summary>Some part of the service keeps a value, whatever other parts do.</summary>
    public bool IsFixed => IsKept || (FirstPeriod != 0 && !IsReadAgain);
}
