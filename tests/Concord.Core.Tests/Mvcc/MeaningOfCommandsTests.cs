using System.Buffers;
using System.Globalization;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using CsCheck;

namespace Concord.Tests.Mvcc;

/// <summary>
/// Checks that the effect of each version of the commands never changes. A file for each version has a log and the
/// state after each command. Replicas of other releases have applied the same commands, so these files are never
/// rewritten. If this test fails, the change needs a new version (<see cref="CommandCodec"/>). CONCORD_REWRITE=1
/// creates the file of a new version.
/// </summary>
public sealed class MeaningOfCommandsTests
{
    private const int Commands = 400;

    public static TheoryData<byte> Versions =>
        [.. Enumerable.Range(1, CommandCodec.NewestVersion).Select(version => (byte)version)];

    [Theory]
    [MemberData(nameof(Versions))]
    public void A_stored_log_leads_to_the_same_states_for_ever(byte version)
    {
        var path = Path.Combine(TranscriptFile.Tests, "Mvcc", "Meaning", $"version-{version}.txt");
        if (!File.Exists(path) && Environment.GetEnvironmentVariable("CONCORD_REWRITE") == "1")
        {
            var made = new KeySpace();
            File.WriteAllLines(
                path,
                Log(version).Select(command => $"{Convert.ToHexString(command)} {Apply(made, command)}")
            );
        }

        var space = new KeySpace();
        var lines = File.ReadAllLines(path);
        for (var i = 0; i < lines.Length; i++)
        {
            var parts = lines[i].Split(' ', 2);
            Assert.Equal($"{i + 1}: {parts[1]}", $"{i + 1}: {Apply(space, Convert.FromHexString(parts[0]))}");
        }

        Assert.True(lines.Length > Commands);
    }

    /// <summary>The result in short form, and the state: keys, users and leases.</summary>
    private static string Apply(KeySpace space, byte[] encoded)
    {
        var result = space.Apply(CommandCodec.Decode(encoded));
        var view = space.Publish();
        Assert.Equal(StoreError.None, view.HashState(0, out var hash));
        var leases = view.Leases()
            .Select(lease => $"{lease.Value}:{view.LeaseTtl(lease)}:{view.LeaseKeys(lease).Count}");
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{result.Error} {result.Revision} {view.CompactedRevision} {hash:x8} [{string.Join(' ', leases)}]"
        );
    }

    private static IEnumerable<byte[]> Log(byte version)
    {
        List<Command> commands = [];
        KeySpaceGen.Few.Command.Array[Commands].Sample(commands.AddRange, iter: 1, threads: 1, seed: "0000KOIKR1C4");
        commands.AddRange(Access());
        foreach (var command in commands)
        {
            var bytes = new ArrayBufferWriter<byte>();
            CommandCodec.Encode(command with { Version = version }, bytes);
            yield return bytes.WrittenSpan.ToArray();
        }
    }

    /// <summary>Commands for users and permissions, and the same write with and without permission.</summary>
    private static IEnumerable<Command> Access()
    {
        // Higher than the revision of all changes of users, so that only the permissions decide.
        const long Now = 1000;
        Command write = new WriteCommand(new PutOperation(Text.Bytes("b"), Text.Bytes("1")));
        AuthChange[] changes =
        [
            new AddUser("root", "hash", HasNoPassword: false),
            new AddRole("root"),
            new GrantRole("root", "root"),
            new AddUser("ann", "hash", HasNoPassword: false),
            new AddRole("b"),
            new GrantPermission("b", new(Concord.Mvcc.Auth.Access.Write, KeyRange.Single(Text.Bytes("b")))),
            new GrantRole("ann", "b"),
            new EnableAuth(Text.Bytes("secret"), 1),
            new ChangePassword("ann", "other"),
            new RevokeRole("ann", "b"),
            new RevokePermission("b", KeyRange.Single(Text.Bytes("b"))),
            new DeleteRole("b"),
            new DeleteUser("ann"),
            new DisableAuth(),
        ];
        foreach (var change in changes)
        {
            yield return new AuthCommand(change) { Caller = new("root", Now) };
            yield return write;
            yield return write with
            {
                Caller = new("ann", Now),
            };
            yield return write with
            {
                Caller = new("root", Now),
            };
        }
    }
}
