using System.Text.Json;
using System.Text.RegularExpressions;

namespace Concord.Migration.Serving;

public enum DubboKind
{
    /// <summary>The applications that offer an interface, with commas.</summary>
    Mapping,

    /// <summary>The methods of an interface, as one provider or consumer has them.</summary>
    Definition,

    /// <summary>All interfaces of one version of an application.</summary>
    Revision,
}

/// <summary>A data id under which Dubbo's programs write their metadata into Nacos.</summary>
/// <param name="Application">Empty for a mapping, which several applications share.</param>
public sealed partial record DubboName(DubboKind Kind, string Application, string Group, string DataId)
{
    /// <summary>Null for all other names, also for Dubbo's own rules and properties.</summary>
    public static DubboName? Of(string group, string dataId) =>
        group == "mapping" ? new(DubboKind.Mapping, "", group, dataId)
        : dataId.Split(':') is [[_, ..], _, _, "provider" or "consumer", [_, ..] application]
            ? new(DubboKind.Definition, application, group, dataId)
        : Digest().IsMatch(group) ? new(DubboKind.Revision, dataId, group, dataId)
        : null;

    public static string[] ApplicationsOf(string mapping) =>
        mapping.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Other content would let a program pass settings to the readers of an unpublished name.</summary>
    public bool Accepts(string content)
    {
        if (Kind == DubboKind.Mapping)
        {
            return Applications().IsMatch(content);
        }

        try
        {
            using var json = JsonDocument.Parse(content);
            return json.RootElement.ValueKind == JsonValueKind.Object
                && (Kind == DubboKind.Definition || json.RootElement.TryGetProperty("app", out _));
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>Dubbo 2.7 writes capitals.</summary>
    [GeneratedRegex(@"\A[0-9a-fA-F]{32}\z")]
    private static partial Regex Digest();

    [GeneratedRegex(@"\A[\w.-]+(?:, ?[\w.-]+)*\z")]
    private static partial Regex Applications();
}
