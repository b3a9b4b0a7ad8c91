using Concord.Admission;
using Concord.Configuration.Encryption;
using Concord.Documents.Model;
using Concord.Http.Tls;
using Concord.Operations;
using Concord.Protocol.V1;
using Concord.Settings;
using Concord.Store;
using Concord.Transport;

namespace Concord.Server.Administration;

/// <summary>The TLS of both kinds of ports. Null means none.</summary>
internal sealed record MemberTls(TlsPort? Clients, TlsPort? Peers);

/// <summary>What only this member knows about its fitness for production.</summary>
internal sealed class OwnFacts(
    IStore store,
    ServerOptions options,
    MemberTls tls,
    Keyring keyring,
    ConnectionLimit connections,
    BackupSchedule? backups = null
)
{
    /// <summary>What another member asks to get them.</summary>
    public const string Question = "facts";

    public MemberFacts Read()
    {
        var status = store.Status;
        var facts = new MemberFacts
        {
            Name = status.MemberName,
            HasLeader = status.HasLeader,
            ClientTls = Of(tls.Clients, options.ClientTls),
            PeerTls = options.HasPeerPort ? Of(tls.Peers, options.PeerTls) : null,
            Exposures = { Exposure.Find(options, store.View.Auth.IsEnabled).Select(static one => one.ToString()) },
            BackupTarget = options.Backups.Target,
            BackupIntervalMs = (long)options.Backups.Interval.TotalMilliseconds,
            BackupProblem = backups?.LastError ?? "",
            SizeBytes = status.SizeBytes,
            QuotaBytes = options.QuotaBackendBytes,
            MemoryBytes = ProcessLimits.MemoryBytes,
            Connections = connections.Open,
            ConnectionsMax = connections.Most,
        };
        AddMasterKeys(facts);
        AddDisk(facts);
        return facts;
    }

    private static MemberFacts.Types.Tls Of(TlsPort? port, TlsOptions settings) =>
        port?.Expiry() is var (certificate, authority)
            ? new()
            {
                IsOn = true,
                IsAutomatic = settings.AutoTls,
                ExpiresUnixMs = certificate.ToUnixTimeMilliseconds(),
                AuthorityExpiresUnixMs = authority?.ToUnixTimeMilliseconds() ?? 0,
            }
            : new();

    private void AddMasterKeys(MemberFacts facts)
    {
        try
        {
            facts.MasterKeys.Add(keyring.MasterKeys.Select(static one => one.Id));
            if (DataKeys.Of(store.View) is not { } stored)
            {
                return;
            }

            // The keyring remembers a data key, so only the list shows that a restart would fail.
            var needed = stored.Retiring.Append(stored.Active).ToList();
            facts.MasterKeyProblem = needed.Find(one => !facts.MasterKeys.Contains(one.MasterKey)) is { } locked
                ? $"The secrets need the master key {locked.MasterKey}."
                : needed.Select(keyring.Check).FirstOrDefault(static one => one is not null)?.Message ?? "";
        }
        catch (ConfigException error)
        {
            facts.MasterKeyProblem = (error.InnerException ?? error).Message;
        }
    }

    private void AddDisk(MemberFacts facts)
    {
        try
        {
            var directory = options.DataDir.Length > 0 ? Path.GetFullPath(options.DataDir) : Path.GetTempPath();
            facts.DiskFreeBytes = new DriveInfo(directory).AvailableFreeSpace;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The finding then says that the disk was not checked.
            facts.ClearDiskFreeBytes();
        }
    }
}
