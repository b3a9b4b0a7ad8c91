using System.Text.Json.Serialization;

namespace Concord.Registry.Model;

/// <summary>
/// A registration in the terms of another system's API, whose names and tags may not fit Concord's fields. The registry
/// only stores it, so that this API can answer with what its client sent.
/// </summary>
public sealed record InstanceSource(string Api, string Json)
{
    /// <summary>go-micro describes each method of a service in a tag of about 400 characters.</summary>
    public const int CharactersMax = 128 << 10;

    /// <summary>
    /// What keeps instances with the same id apart in that system, such as a namespace. A registration never replaces
    /// an instance of another scope. Null if the id alone decides.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Scope { get; init; }
}
