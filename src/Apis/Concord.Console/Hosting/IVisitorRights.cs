using Concord.Protocol.V1;

namespace Concord.WebConsole.Hosting;

/// <summary>
/// Decides which buttons a page offers, with the code that the API uses. The API still checks each request.
/// </summary>
public interface IVisitorRights
{
    /// <summary>There is an application in which the visitor may save a draft.</summary>
    bool MayEditAnything { get; }

    /// <summary>To read, edit or publish, a part of the environment is enough.</summary>
    /// <param name="environment">Null for any environment.</param>
    bool May(ConfigurationRight right, string application, string? environment);

    bool MayInAll(ConfigurationRight right, string application);

    /// <summary>It allows draining and removing the instance.</summary>
    bool MayRegister(string service, string id, string environment);

    /// <param name="id">Empty for the whole service.</param>
    bool MayMaintain(string service, string id);

    bool MayMaintainZone(string zone);

    bool MayWrite(ReadOnlyMemory<byte> key);
}
