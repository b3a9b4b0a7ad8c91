namespace Concord.Engines;

/// <summary>A risk that follows from the settings of a store.</summary>
/// <param name="Text">What can happen, and the remedy if there is one.</param>
/// <param name="IsFailover">
/// Another server of the store can take over without the last writes. No setting helps against that, so an operator has
/// to accept it.
/// </param>
/// <param name="IsRefused">No server starts on such a store, and no cluster moves there.</param>
/// <param name="IsVolatile">The store does not persist its writes. An operator has to accept that too.</param>
public sealed record EngineRisk(string Text, bool IsFailover = false, bool IsRefused = false, bool IsVolatile = false);
