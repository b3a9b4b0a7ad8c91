using System.Globalization;

namespace Concord.Connectors;

/// <summary>
/// Assigns directories of <see cref="TlsFiles"/> to stores. It comes from the command line of this process, and never
/// from an address, because callers of the API write addresses.
/// </summary>
/// <param name="Option">The name of the option, for messages.</param>
/// <param name="Setting"><c>[HOST[:PORT]=]DIR,…</c>. An entry without a host is for all other stores.</param>
public sealed record StoreTls(string Option, string Setting)
{
    public static StoreTls None { get; } = new("--store-tls", "");

    private IEnumerable<Entry> Entries =>
        Setting.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(Entry.Of);

    /// <summary>Reads all files once. Null if they can be used.</summary>
    public string? FindProblem()
    {
        foreach (var entry in Entries)
        {
            if (entry.Host is { } host && !HostPattern.IsValid(host))
            {
                return $"'{host}' is not a host; write DIR or HOST[:PORT]=DIR";
            }

            if (TlsFiles.Read(entry.Directory, out var problem) is null)
            {
                return problem;
            }
        }

        return null;
    }

    /// <summary>Whether the store at this address gets a client certificate.</summary>
    /// <exception cref="MirrorException">Its hosts have different directories.</exception>
    public bool HasIdentityFor(string url) =>
        MirrorStores.IsSecure(url)
        && DirectoryFor(MirrorStores.ServersOf(url)) is { } directory
        && TlsFiles.HasIdentity(directory);

    /// <summary>Each connection reads the files again, so that a renewal needs no restart.</summary>
    internal TlsFiles ReadFor(IEnumerable<(string Host, int Port)> servers) =>
        DirectoryFor(servers) is not { } directory
            ? new(null, null)
            : TlsFiles.Read(directory, out var problem)
                ?? throw new MirrorException($"{Option}: {problem}.", "Repair the files. No restart is needed.");

    /// <summary>All hosts must agree. Otherwise an added host would get the certificate of another store.</summary>
    internal string? DirectoryFor(IEnumerable<(string Host, int Port)> servers)
    {
        var entries = Entries.OrderBy(static entry => entry.Host is null).ToList();
        var found = servers.Select(server => entries.Find(entry => entry.Covers(server))?.Directory);
        return found.Distinct().ToList() is [var directory]
            ? directory
            : throw new MirrorException(
                $"{Option} does not name the same directory for all hosts of the address.",
                "Give each of them an entry, or use *.DOMAIN=DIR."
            );
    }

    private sealed record Entry(string? Host, int? Port, string Directory)
    {
        public static Entry Of(string text)
        {
            if (text.Split('=', 2) is not [var host, var directory])
            {
                return new(null, null, text);
            }

            // The colons of an IPv6 address do not begin a port.
            return
                host.Split(host.StartsWith('[') ? "]:" : ":") is [var name, var number]
                && ushort.TryParse(number, CultureInfo.InvariantCulture, out var port)
                ? new(name.TrimStart('['), port, directory)
                : new(host.Trim('[', ']'), null, directory);
        }

        public bool Covers((string Host, int Port) server) =>
            Host is null || (HostPattern.Matches(Host, server.Host) && (Port is null || Port == server.Port));
    }
}
