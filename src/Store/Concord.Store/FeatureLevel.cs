namespace Concord.Store;

/// <summary>The release that introduced a kind of data. Each level includes those before it.</summary>
public enum FeatureLevel
{
    /// <summary>The audit log, secrets, tokens, reviews, rollouts and the other data of the third release.</summary>
    Third,

    /// <summary>Data that the third release would misread.</summary>
    Fourth,
}
