namespace Concord.Registry.Model;

/// <summary>
/// A registration in the terms of another system's API, whose names and tags may not fit Concord's fields. The registry
/// only stores it, so that this API can answer with what its client sent.
/// </summary>
public sealed record InstanceSource(string Api, string Json)
{
    /// <summary>Enough for some hundred routing rules in tags.</summary>
    public const int CharactersMax = 16 << 10;
}
