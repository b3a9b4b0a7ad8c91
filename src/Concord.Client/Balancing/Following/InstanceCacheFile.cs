using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Concord.Client.Cache;
using Concord.Client.Registry;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Balancing.Following;

/// <summary>
/// The last known instances of a service, in a file on this machine. With this file, a process can make calls even if
/// it starts while no server is available.
/// </summary>
internal sealed class InstanceCacheFile
{
    private readonly LastKnownGoodFile _file;
    private readonly string _service;

    /// <summary>The file without an environment, as release 0.2 wrote it. It serves until this one exists.</summary>
    private readonly InstanceCacheFile? _former;

    public InstanceCacheFile(string directory, string service, ILogger log, string environment = "")
    {
        _former = environment.Length == 0 ? null : new(directory, service, log);
        var key = environment.Length == 0 ? service : $"{service}/{environment}";
        _service = service;
        // A service name may contain characters that a file name may not. They are replaced, and the hash keeps apart
        // names that are equal after that.
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)))[..12];
        var name = string.Concat(key.Take(80).Select(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '.' ? c : '_'));
        _file = new(directory, $"{name}.{hash}.instances.lkg", log);
    }

    public string Path => _file.Path;

    public bool TryLoad([NotNullWhen(true)] out ServiceView? view)
    {
        view = null;
        if (!_file.TryRead(out var content))
        {
            return _former is not null
                && _former.TryLoad(out view)
                && view.Instances.All(static one => one.Environment.Length == 0);
        }

        try
        {
            using var input = new CodedInputStream(content);
            var message = new V1.ListServiceInstancesResponse();
            input.ReadMessage(message);
            view = RegistryMapping.ToRecord(message);
            if (view.Instances.All(one => one.Service == _service))
            {
                return true;
            }

            view = null;
            return _file.Ignore("it belongs to another service");
        }
        catch (InvalidProtocolBufferException error)
        {
            return _file.Ignore(error.Message);
        }
    }

    public void Save(ServiceView view)
    {
        // A growing buffer would take several times the size of a large view.
        var message = RegistryMapping.ToMessage(view);
        var content = new byte[CodedOutputStream.ComputeMessageSize(message)];
        using (var output = new CodedOutputStream(content))
        {
            output.WriteMessage(message);
        }

        _file.Write(content);
    }
}
