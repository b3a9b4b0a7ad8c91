namespace Concord.Tests;

/// <summary>The test is skipped unless <c>CONCORD_LONG=1</c> asks for the long run.</summary>
/// <param name="reason">What takes the time.</param>
public sealed class LongTestAttribute(string reason) : SkipUnlessAttribute(Tier.IsLong, $"{reason}: CONCORD_LONG=1");
