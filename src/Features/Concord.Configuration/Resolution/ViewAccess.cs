using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Resolution;

/// <summary>
/// The authorization stage of a read: the rights that a view requires. It is small, so a protocol can keep it beside
/// its own encoding of the view.
/// </summary>
/// <remarks>Imported layers count too. Otherwise an import would disclose another application's settings.</remarks>
public sealed class ViewAccess
{
    private readonly ConfigPath[] _sources;

    internal ViewAccess(IEnumerable<ConfigPath> sources) => _sources = [.. sources];

    /// <summary>The layers whose secrets the view has in clear text.</summary>
    private ConfigPath[] Secrets { get; init; } = [];

    public bool IsGrantedTo(ConfigRights rights) =>
        Array.TrueForAll(_sources, rights.MayRead)
        && (Secrets.Length == 0 || Array.TrueForAll(Secrets, rights.MayReadSecrets));

    public bool HasSecretsOutside(string application) => Array.Exists(Secrets, one => one.Application != application);

    /// <summary>The rights for both views.</summary>
    public ViewAccess And(ViewAccess? other) =>
        other is null ? this : new(_sources.Union(other._sources)) { Secrets = [.. Secrets.Union(other.Secrets)] };

    internal ViewAccess WithSecrets(IEnumerable<ConfigPath> sources) => new(_sources) { Secrets = [.. sources] };

    /// <exception cref="ConfigException">A right is missing.</exception>
    internal void Require(ConfigRights rights)
    {
        Array.ForEach(_sources, rights.RequireRead);
        foreach (var source in Secrets)
        {
            rights.RequireReadSecrets(source);
        }
    }
}
