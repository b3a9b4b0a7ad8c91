using System.Security.Cryptography;
using System.Text.Json;
using Concord.Configuration.Encryption;

namespace Concord.Cli.Production;

/// <summary>The content of a cluster's folder: the administrator's files, and a folder for each member.</summary>
/// <param name="Members">In the order of their numbers. The first one founds the cluster.</param>
internal sealed record ClusterFiles(ClusterAuthority Authority, string MasterKey, IReadOnlyList<MemberPlan> Members)
{
    public const string Admin = "admin";
    public const string AuthorityFile = "ca.crt";
    public const string PasswordFile = "root-password";
    public const string SettingsFile = "concord.yaml";

    private const string AuthorityKeyFile = "ca.key";
    private const string MasterKeyFile = "master.key";
    private const string CertificateFile = "member.crt";
    private const string KeyFile = "member.key";
    private const string Plans = Admin + "/members";

    public static ClusterFiles Create(IReadOnlyList<MemberPlan> members, DateTimeOffset now) =>
        new(ClusterAuthority.Create(now), LocalMasterKey.Generate() + "\n", members);

    /// <summary>It needs only the administrator's files.</summary>
    /// <exception cref="CommandException">They are missing or damaged.</exception>
    public static ClusterFiles Read(string root)
    {
        const string Remedy = "Name the directory that 'concord init DIRECTORY --members …' has written.";
        try
        {
            var members = Directory.GetFiles(Path.Join(root, Plans), "*.json").Select(ReadPlan);
            var files = new ClusterFiles(
                new(Text(AuthorityFile), Text(AuthorityKeyFile)),
                Text(MasterKeyFile),
                [.. members.OrderBy(static one => one.Number)]
            );
            return files.Members.Count > 0
                ? files
                : throw new CommandException(ExitCode.NotFound, $"{Path.Join(root, Plans)} lists no member.", Remedy);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(
                error is FileNotFoundException or DirectoryNotFoundException ? ExitCode.NotFound : ExitCode.Failure,
                $"The administrator's files cannot be read: {error.Message}",
                Remedy
            );
        }

        string Text(string name) => File.ReadAllText(Path.Join(root, Admin, name));
    }

    /// <summary>All files of a new cluster. Only its founder gets root's password.</summary>
    public IEnumerable<NewFile> OfNewCluster(DateTimeOffset now)
    {
        var password = RandomNumberGenerator.GetHexString(32, lowercase: true) + "\n";
        return
        [
            Ignoring(Admin),
            new($"{Admin}/{AuthorityFile}", Authority.Certificate),
            new($"{Admin}/{AuthorityKeyFile}", Authority.Key, IsSecret: true),
            new($"{Admin}/{MasterKeyFile}", MasterKey, IsSecret: true),
            new($"{Admin}/{PasswordFile}", password, IsSecret: true),
            new($"{Members[0].Name}/{PasswordFile}", password, IsSecret: true),
            .. Members.SelectMany(member => OfMember(member, now)),
        ];
    }

    public IEnumerable<NewFile> OfMember(MemberPlan member, DateTimeOffset now) =>
        [
            new(
                $"{Plans}/{member.Name}.json",
                JsonSerializer.Serialize(member, MemberPlanJson.Default.MemberPlan) + "\n"
            ),
            Ignoring(member.Name),
            new($"{member.Name}/{SettingsFile}", Settings(member)),
            new($"{member.Name}/{AuthorityFile}", Authority.Certificate),
            new($"{member.Name}/{MasterKeyFile}", MasterKey, IsSecret: true),
            .. Certified(member, member.Name, now),
        ];

    public IEnumerable<NewFile> OfRenewal(string folder, DateTimeOffset now) =>
        [Ignoring(folder), .. Members.SelectMany(member => Certified(member, $"{folder}/{member.Name}", now))];

    public string InitialCluster() => string.Join(',', Members.Select(static one => $"{one.Name}={one.PeerUrl}"));

    /// <summary>The generated text would contain the master key.</summary>
    public override string ToString() => nameof(ClusterFiles);

    /// <summary>People run the command inside a checkout, where <c>git add .</c> would take the keys.</summary>
    private static NewFile Ignoring(string folder) => new($"{folder}/.gitignore", "*\n");

    private static MemberPlan ReadPlan(string path)
    {
        try
        {
            return
                JsonSerializer.Deserialize(File.ReadAllBytes(path), MemberPlanJson.Default.MemberPlan)
                    is { Version: MemberPlan.KnownVersion } plan
                ? plan with
                {
                    Host = MemberPlan.ParseHost(plan.Host),
                    Aliases = [.. plan.Aliases.Select(static one => MemberPlan.ParseHost(one ?? ""))],
                }
                : throw new JsonException($"It does not have version {MemberPlan.KnownVersion}.");
        }
        catch (Exception error) when (error is JsonException or CommandException)
        {
            throw new CommandException(
                ExitCode.Failure,
                $"{path} cannot be used: {error.Message}",
                "Correct the file, or upgrade concord."
            );
        }
    }

    private static string Quoted(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";

    private NewFile[] Certified(MemberPlan member, string folder, DateTimeOffset now)
    {
        var (certificate, key) = Authority.Issue(member, now);
        return [new($"{folder}/{CertificateFile}", certificate), new($"{folder}/{KeyFile}", key, IsSecret: true)];
    }

    private string Settings(MemberPlan member)
    {
        var settings = $"""
            # The settings of one Concord server. Paths are relative to this file.
            # The keys are the flags of 'concord-server --help'.
            name: {member.Name}
            data-dir: data
            secrets-key-file: {MasterKeyFile}

            # The leader writes the backups. Best is s3://BUCKET/PREFIX, or a mount that all members share.
            backup-to: {Quoted(member.BackupTo)}

            listen-client-urls: {member.ListenClientUrl}
            advertise-client-urls: {member.ClientUrl}
            cert-file: {CertificateFile}
            key-file: {KeyFile}

            listen-peer-urls: {member.ListenPeerUrl}
            peer-cert-file: {CertificateFile}
            peer-key-file: {KeyFile}
            peer-trusted-ca-file: {AuthorityFile}

            # An empty server joins the others. The first one founds the cluster if all of them are empty.
            initial-cluster-state: auto
            initial-cluster: {InitialCluster()}

            """;
        return member != Members[0]
            ? settings
            : settings
                + $"""
                    initial-root-password-file: {PasswordFile}
                    initial-canary-policy: '*/prod'

                    """;
    }
}
