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

    public bool IsGrantedTo(ConfigRights rights) => Array.TrueForAll(_sources, rights.MayRead);

    /// <summary>The rights for both views.</summary>
    public ViewAccess And(ViewAccess? other) => other is null ? this : new(_sources.Union(other._sources));

    /// <exception cref="ConfigException">A right is missing.</exception>
    internal void Require(ConfigRights rights) => Array.ForEach(_sources, rights.RequireRead);
}
