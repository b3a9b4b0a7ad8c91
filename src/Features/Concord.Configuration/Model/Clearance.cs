namespace Concord.Configuration.Model;

/// <summary>How a release has passed the policies. It stays in the history.</summary>
/// <param name="Review">0 if there was none in this cluster.</param>
/// <param name="Emergency">The reason for skipping the policies. Empty if they were met.</param>
public sealed record Clearance(long Review, IReadOnlyList<string> ApprovedBy, string Emergency)
{
    public override string ToString() =>
        Emergency.Length > 0 ? "emergency" : $"approved by {string.Join(", ", ApprovedBy.DefaultIfEmpty("nobody"))}";
}
