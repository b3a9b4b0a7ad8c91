using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Resolution;

/// <summary>
/// The authorization stage of a read: the rights that a view requires. It is small, so a protocol can keep it beside
/// its own encoding of the view. It does not depend on the shares, so a cached one stays valid.
/// </summary>
/// <remarks>
/// Imported layers count too. Otherwise an import would disclose another application's settings. If that application is
/// shared with the importer, the same right on the importer's environment is enough for them.
/// </remarks>
public sealed class ViewAccess
{
    private readonly ConfigPath[] _sources;
    private readonly Importer? _importer;

    /// <param name="importer">Null for a direct read, which no share allows.</param>
    internal ViewAccess(IEnumerable<ConfigPath> sources, Importer? importer = null) =>
        (_sources, _importer) = ([.. sources], importer);

    /// <summary>What the audit log says if a person reads the view. Null if it has no secret in clear text.</summary>
    public ShownSecrets? Shown { get; private init; }

    /// <summary>The layers whose secrets the view has in clear text.</summary>
    private ConfigPath[] Secrets { get; init; } = [];

    public bool IsGrantedTo(ConfigRights rights) =>
        FirstDenied(rights, _sources, ConfigurationRight.Read) is null
        && FirstDenied(rights, Secrets, ConfigurationRight.ReadSecrets) is null;

    /// <summary>Explains a refusal. For a shared layer, the missing right is one on the importer.</summary>
    internal IEnumerable<(ConfigurationRight Right, ConfigPath Path)> Missing(ConfigRights rights) =>
        from needed in _sources
            .Select(static path => (Right: ConfigurationRight.Read, Path: path))
            .Concat(Secrets.Select(static path => (Right: ConfigurationRight.ReadSecrets, Path: path)))
        where !Allows(rights, needed.Path, needed.Right)
        select HasShare(rights, needed.Path) ? (needed.Right, _importer!.Path) : needed;

    public bool HasSecretsOutside(string application) => Array.Exists(Secrets, one => one.Application != application);

    /// <summary>The rights for both. They must be of the same application and environment.</summary>
    public ViewAccess And(ViewAccess? other) =>
        other is null
            ? this
            : new(_sources.Union(other._sources), _importer ?? other._importer)
            {
                Secrets = [.. Secrets.Union(other.Secrets)],
                Shown = ShownSecrets.Union(Shown, other.Shown),
            };

    /// <summary>
    /// The rights for the same content as a part of a view. They differ only if it has all these layers.
    /// </summary>
    public ViewAccess Within(ViewLayers view) =>
        view.Access is { _importer: { } importer } outer && !_sources.Except(outer._sources).Any()
            ? new(_sources, importer) { Secrets = Secrets, Shown = Shown }
            : this;

    internal ViewAccess WithSecrets(IEnumerable<ConfigPath> sources, ShownSecrets? shown = null) =>
        new(_sources, _importer) { Secrets = [.. sources], Shown = shown };

    /// <summary>True if a share gives the caller this layer of the view.</summary>
    internal bool IsShared(ConfigRights rights, ConfigPath path) =>
        HasShare(rights, path) && _importer!.Grants(rights, ConfigurationRight.Read);

    /// <exception cref="ConfigException">A right is missing.</exception>
    internal void Require(ConfigRights rights)
    {
        if (IsGrantedTo(rights))
        {
            return;
        }

        var (right, path) = Missing(rights).First();
        var refusal = rights.ReadRefusal(path, right);
        if (IsImported(path) && _importer!.Grants(rights, ConfigurationRight.Read))
        {
            var also = _importer.Grants(rights, right) ? "" : $", with {right.Name} on the importer";
            refusal = refusal with
            {
                Remedy =
                    $"An owner of {path.Application} can share it: "
                    + $"'concord config share {path.Application} --with {_importer.Application}'{also}. Or grant the "
                    + $"right: 'concord role grant-config ROLE {right.Name} {path.Application}/{path.Environment}'.",
            };
        }

        throw new ConfigException(refusal);
    }

    /// <summary>Each delivery runs this, so it has no closure.</summary>
    private ConfigPath? FirstDenied(ConfigRights rights, ConfigPath[] paths, ConfigurationRight right)
    {
        foreach (var path in paths)
        {
            if (!Allows(rights, path, right))
            {
                return path;
            }
        }

        return null;
    }

    private bool Allows(ConfigRights rights, ConfigPath path, ConfigurationRight right) =>
        (ReferenceEquals(right, ConfigurationRight.Read) ? rights.MayRead(path) : rights.MayReadSecrets(path))
        || (HasShare(rights, path) && _importer!.Grants(rights, right));

    private bool IsImported(ConfigPath path) => _importer is not null && _importer.Application != path.Application;

    private bool HasShare(ConfigRights rights, ConfigPath path) =>
        IsImported(path) && rights.IsShared(path.Application, _importer!.Application);
}
