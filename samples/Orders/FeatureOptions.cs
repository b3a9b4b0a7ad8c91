namespace Orders;

/// <summary>Switches for features, from the section "Features".</summary>
public sealed class FeatureOptions
{
    public const string Section = "Features";

    /// <summary>Ship every order without charge, and tell the customer.</summary>
    public bool FreeShipping { get; set; }
}
