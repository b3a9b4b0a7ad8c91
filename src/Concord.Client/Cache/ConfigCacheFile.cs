using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Concord.Client.Configs;
using Concord.Client.Subscriptions;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Cache;

/// <summary>
/// The last known good configuration of a view, in a file on this machine. With this file, a service can start while no
/// server is available. A damaged, unreadable or foreign file is ignored with a warning, and never makes the service
/// fail.
/// </summary>
internal sealed class ConfigCacheFile
{
    private readonly LastKnownGoodFile _file;
    private readonly ConfigurationView _view;

    /// <param name="directory">The directory of the file. It is created on first use and readable only by this user.
    /// If other users may write to it, a private subdirectory is used. <see cref="DefaultDirectory"/> is a good one.
    /// </param>
    public ConfigCacheFile(
        string directory,
        ConfigurationView view,
        ILogger log,
        ConfigCacheProtector? protector = null
    )
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(directory);
        ArgumentNullException.ThrowIfNull(view);
        _view = view;
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(view.Key)))[..12];
        _file = new(directory, $"{view.Application}.{view.Environment}.{hash}.lkg", log, protector);
    }

    public string Path => _file.Path;

    /// <summary>Saves secrets even without a protector. Otherwise a view with secrets has no file.</summary>
    public bool AllowClearSecrets { get; init; }

    internal string SecretsRemedy { get; init; } =
        "Encrypt the file (Cache.ProtectWith), or set Concord:Cache:AllowClearSecrets";

    /// <summary>Why the last <see cref="TryLoad"/> ignored the file. Null if it was valid or missing.</summary>
    public string? Problem => _file.Problem;

    /// <summary>
    /// The user's local application data. Some containers have no home directory. There, root uses a directory under
    /// /var/lib, and other users have a directory of their own under /var/tmp. Unlike /tmp, it survives a restart of
    /// the machine.
    /// </summary>
    public static string DefaultDirectory
    {
        get
        {
            var local = Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData);
            if (local.Length > 0)
            {
                return System.IO.Path.Combine(local, "concord", "configuration");
            }

            if (Environment.IsPrivilegedProcess && Directory.Exists("/var/lib"))
            {
                return "/var/lib/concord/configuration";
            }

            var shared = Directory.Exists("/var/tmp") ? "/var/tmp" : System.IO.Path.GetTempPath();
            return System.IO.Path.Combine(shared, $"concord-{Environment.UserName}");
        }
    }

    /// <summary>Reads the file. False if there is no valid one.</summary>
    public bool TryLoad([NotNullWhen(true)] out SettingsSnapshot? snapshot)
    {
        snapshot = null;
        if (!_file.TryRead(out var plain))
        {
            return false;
        }

        try
        {
            using var input = new CodedInputStream(plain);
            var view = new V1.ViewId();
            var content = new V1.EffectiveConfiguration();
            input.ReadMessage(view);
            input.ReadMessage(content);
            if (!view.Equals(_view.ToMessage()))
            {
                return _file.Ignore("it belongs to another view");
            }

            if (
                content.Settings.DistinctBy(one => one.Key, StringComparer.OrdinalIgnoreCase).Count()
                < content.Settings.Count
            )
            {
                // The file has a key in two spellings, and only the server knows which value is right. Without a
                // version, the server sends the whole view, and the file becomes correct.
                content.Version = "";
            }

            snapshot = SettingsSnapshot.From(content);
            return true;
        }
        catch (InvalidProtocolBufferException error)
        {
            return _file.Ignore(error.Message);
        }
    }

    /// <summary>Replaces the file in one step. A failure is logged; the service does not depend on it.</summary>
    /// <remarks>A release that is still being rolled out is not known to be good, so it is not saved.</remarks>
    public void Save(SettingsSnapshot snapshot)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        if (snapshot.IsStaged)
        {
            return;
        }

        if (snapshot.Masks.Count == 0 || _file.IsEncrypted || AllowClearSecrets)
        {
            _file.Write(Serialize(snapshot));
        }
        else
        {
            // The old file may have these values from before they were secret, and would become outdated.
            _file.Discard($"the settings have secrets, so this service cannot start without a server. {SecretsRemedy}");
        }
    }

    /// <summary>Logs why the loaded settings are not used, and shows it as the <see cref="Problem"/>.</summary>
    internal void Ignore(string reason) => _file.Ignore(reason);

    internal void Delete() => _file.Delete();

    private byte[] Serialize(SettingsSnapshot snapshot)
    {
        using var buffer = new MemoryStream();
        using (var output = new CodedOutputStream(buffer, leaveOpen: true))
        {
            output.WriteMessage(_view.ToMessage());
            output.WriteMessage(snapshot.ToMessage());
        }

        return buffer.ToArray();
    }
}
