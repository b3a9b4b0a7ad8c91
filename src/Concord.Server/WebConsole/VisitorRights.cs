using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;
using Concord.Registry;
using Concord.WebConsole.Hosting;

namespace Concord.Server.WebConsole;

/// <param name="rights">Null if the user has just been deleted.</param>
internal sealed class VisitorRights(AccessRights? rights, string user, KeySpaceView view) : IVisitorRights
{
    private readonly ConfigRights? _configs = rights is null ? null : new(rights, user, view);
    private readonly RegistryRights? _registry = rights is null ? null : new(rights, user);

    public bool MayEditAnything => _configs?.MayEditAnything() is true;

    public static VisitorRights Of(KeySpaceView view, string user) =>
        new(
            !view.Auth.IsEnabled ? AccessRights.Everything
                : view.Auth.Identify(new(user, view.Auth.Revision), out var found) == StoreError.None ? found
                : null,
            user,
            view
        );

    /// <remarks>An address may have any letter case, and either name of an environment.</remarks>
    public bool May(ConfigurationRight right, string application, string? environment)
    {
        var (name, place) = (application.ToLowerInvariant(), environment?.ToLowerInvariant());
        return Has(place) || (place is not null && EnvironmentNames.Twin(place) is { } twin && Has(twin));

        bool Has(string? one) => _configs?.HasSome(right, name, one) is true;
    }

    public bool MayInAll(ConfigurationRight right, string application) =>
        _configs?.Has(right, application.ToLowerInvariant(), NamePattern.Any) is true;

    public bool MayRegister(string service, string id, string environment) =>
        _registry?.MayRegister(service, id, environment) is true;

    public bool MayMaintain(string service, string id) => _registry?.MayMaintain(service, id) is true;

    public bool MayMaintainZone(string zone) => _registry?.MayMaintainZone(zone) is true;

    public bool MayWrite(ReadOnlyMemory<byte> key) => rights?.Allows(Access.Write, KeyRange.Single(key)) is true;
}
