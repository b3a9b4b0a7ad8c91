using Concord.Client.Balancing;

namespace Concord.Client.Routing;

/// <summary>
/// The key that keeps a caller on one side of a traffic split. It is the same in every process, in gateways as well as
/// in callers.
/// </summary>
internal static class SplitHash
{
    /// <summary>
    /// The key for <see cref="SelectionContext.Key"/>. Null if the text is missing: then the side is random.
    /// </summary>
    /// <param name="service">A part of the key. Without it, the same people would be the first to get the next version
    /// of every service.</param>
    /// <param name="text">The value that <see cref="RuleRouting.SplitBy"/> names, for example that of a header or a
    /// cookie.</param>
    public static ulong? Of(string service, string? text) =>
        string.IsNullOrEmpty(text) ? null : StableHash.Of($"{service}\n{text}");
}
