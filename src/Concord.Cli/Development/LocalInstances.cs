using System.Security.Cryptography;
using System.Text;
using Concord.Cli.Contexts;
using Concord.Cli.Sidecar;
using Concord.Protocol.V1;
using Concord.Shared.Files;
using Google.Protobuf;

namespace Concord.Cli.Development;

/// <summary>
/// The instances that programs under <c>concord dev</c> have registered, for this user and environment. Each command
/// writes those of its program into a file, and holds a lock that the system releases when the command dies. There is
/// no time to live, so a program that waits in a debugger keeps its callers. Thread-safe.
/// </summary>
internal sealed class LocalInstances : IDisposable
{
    /// <summary>The number is the version of the format, a <see cref="ListServiceInstancesResponse"/>.</summary>
    private const string Extension = ".instances1";

    public const int DefaultWeight = 100;

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Service, string Id), ServiceInstance> _own = [];
    private readonly string _directory;
    private readonly string _environment;
    private readonly SidecarLog _log;
    private readonly FileStream _lock;
    private long _generation;

    internal LocalInstances(string directory, string environment, SidecarLog log)
    {
        (_directory, _environment, _log) = (directory, environment, log);
        LocalFiles.CreatePrivateDirectory(directory);
        _lock = Hold(Path.Join(directory, $"{Guid.NewGuid():N}.lock"), FileMode.CreateNew);
    }

    private string OwnFile => Path.ChangeExtension(_lock.Name, Extension);

    /// <exception cref="CommandException">The user has no folder that can be written.</exception>
    public static LocalInstances Open(Invocation call, string environment, SidecarLog log)
    {
        const string Remedy = "Set XDG_CONFIG_HOME to a folder of yours.";
        var home = Path.GetDirectoryName(ContextFile.PathOf(call.Host))
            ?? throw new CommandException(ExitCode.Usage, "You have no home folder for local services.", Remedy);
        var cluster = string.Join(
            ',',
            call.Endpoints.Select(static one => one.Authority).Order(StringComparer.Ordinal)
        );
        var name = SHA256.HashData(Encoding.UTF8.GetBytes($"{cluster}/{environment.ToUpperInvariant()}"));
        try
        {
            LocalFiles.CreatePrivateDirectory(home);
            return new(Path.Join(home, "dev", Convert.ToHexStringLower(name.AsSpan(0, 8))), environment, log);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.Failure, $"'{home}' cannot be written: {e.Message}", Remedy);
        }
    }

    /// <returns>The generation of the registration.</returns>
    public long Register(InstanceRegistration registration)
    {
        lock (_gate)
        {
            var (service, id) = (registration.Service, registration.Id);
            if (!_own.ContainsKey((service, id)))
            {
                _log.Note($"{service}/{id} is registered for your programs on this machine.");
            }

            _own[(service, id)] = new()
            {
                Service = service,
                Id = id,
                Generation = ++_generation,
                Endpoints = { registration.Endpoints },
                Environment = _environment,
                Zone = registration.Zone,
                Region = registration.Region,
                Version = registration.Version,
                Weight = registration.HasWeight ? registration.Weight : DefaultWeight,
                Tags = { registration.Tags },
                Metadata = { registration.Metadata },
                State = registration.State == InstanceState.Unspecified ? InstanceState.Passing : registration.State,
                Reason = registration.Reason,
            };
            Save();
            return _generation;
        }
    }

    /// <param name="state">Null removes the instance.</param>
    /// <param name="generation">Another registration of the same id stays as it is. 0 means any.</param>
    public void Change(string service, string id, long generation, InstanceState? state, string reason = "")
    {
        lock (_gate)
        {
            if (_own.TryGetValue((service, id), out var own) && (generation == 0 || generation == own.Generation))
            {
                _own.Remove((service, id));
                if (state is { } next)
                {
                    _own[(service, id)] = new(own) { State = next, Reason = reason };
                }

                Save();
            }
        }
    }

    /// <summary>Those of all commands that still run.</summary>
    public List<ServiceInstance> List() => [.. Directory.GetFiles(_directory, $"*{Extension}").SelectMany(Read)];

    public void Dispose()
    {
        LocalFiles.DeleteQuietly(OwnFile);
        _lock.Dispose();
    }

    private static FileStream Hold(string path, FileMode mode) =>
        new(path, mode, FileAccess.Write, FileShare.None, bufferSize: 0, FileOptions.DeleteOnClose);

    private static bool IsHeld(string path)
    {
        try
        {
            Hold(path, FileMode.Open).Dispose();
            return false;
        }
        catch (IOException held)
        {
            return held is not FileNotFoundException;
        }
    }

    private static IEnumerable<ServiceInstance> Read(string file)
    {
        if (!IsHeld(Path.ChangeExtension(file, ".lock")))
        {
            LocalFiles.DeleteQuietly(file);
            return [];
        }

        try
        {
            using var content = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete);
            return ListServiceInstancesResponse.Parser.ParseFrom(content).Instances;
        }
        catch (FileNotFoundException)
        {
            // Its command has just ended.
            return [];
        }
    }

    private void Save() =>
        LocalFiles.Replace(
            OwnFile,
            new ListServiceInstancesResponse { Instances = { _own.Values } }.WriteTo,
            flush: false,
            isOnlyWriter: true
        );
}
