namespace Concord.Shared.Routing;

/// <summary>The zone and region of a caller. An empty value is unknown, and steps that need it are skipped.</summary>
internal sealed record CallerPlace(string Zone = "", string Region = "")
{
    public static CallerPlace Unknown { get; } = new();
}
