using System.Buffers;
using Concord.Mvcc;
using Concord.Mvcc.Audit;
using Concord.Mvcc.Auth;

namespace Concord.Tests.Mvcc;

public sealed class AuditLogTests
{
    private static readonly AuditEvent Event = new("user.add", "zoë")
    {
        Detail = "d",
        Reason = "r",
        User = "u",
        Author = "a",
        Address = "10.0.0.1",
        Member = "n1",
        TimeUnixMs = 1000,
    };

    private readonly KeySpace _space = new();

    private AuditLog Log => _space.Publish().Audit;

    /// <summary>The hash is that of sha256sum for the netstrings that the manual describes.</summary>
    [Fact]
    public void The_bytes_of_a_command_and_its_hash_never_change()
    {
        var command = "\u0001\u0008\u0008user.add\u0004zoÃ«\u0001d\u0001r\u0001u\u0001a\u000810.0.0.1\u0002n1Ð\u000f";
        _space.Apply(CommandCodec.Decode(Text.Bytes(command + "\0\0\0\u0001\u0004\0\0\0")));

        Assert.Equal(
            new(1, 1, 1, Event, "", "1b96ed1554bf84c911ca008c473fef8b17c9ee33bfea0d9dc3bcd15cf7358383"),
            Log.Newest
        );
    }

    [Fact]
    public void An_entry_makes_no_revision_and_no_key_and_outlives_a_deletion_of_everything()
    {
        Apply(new AuthCommand(new AddRole("r")), Event);
        Assert.Equal((1, 0, 0), (_space.Revision, _space.Publish().KeyCount, _space.SizeBytes));

        Apply(Put("a"), null);
        Apply(new WriteCommand(new DeleteOperation(KeyRange.All)), null);
        Apply(new CompactCommand(_space.Revision), null);

        Assert.Equal(Event, Assert.Single(Log.Entries()).Event);
    }

    [Fact]
    public void A_refused_command_and_a_failed_comparison_leave_no_entry()
    {
        var exists = new Comparison(
            KeyRange.Single(Text.Bytes("a")),
            ComparisonTarget.Version,
            ComparisonResult.Greater
        );
        Apply(new AuthCommand(new DeleteRole("r")), Event);
        Apply(new WriteCommand(new TransactionOperation([exists], [], [])), Event);

        Assert.Empty(Log.Entries());
    }

    [Fact]
    public void A_raw_write_is_recorded_exactly_if_it_changes_a_reserved_key()
    {
        var raw = Event with { Options = new(IsRawWrite: true) };
        var exists = new Comparison(
            KeyRange.Single(Text.Bytes("b")),
            ComparisonTarget.Version,
            ComparisonResult.Greater
        );
        var wipe = new WriteCommand(new DeleteOperation(KeyRange.All));
        Apply(Put("a"), raw);
        Apply(wipe, raw);
        Apply(
            new WriteCommand(new TransactionOperation([exists], [], [Put("/concord/x").Operation, Put("a").Operation])),
            raw
        );
        Apply(wipe, raw);
        Apply(wipe, raw);

        Assert.Equal([4, 5], Log.Entries().Select(static one => one.Revision));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Retention_and_snapshots_keep_the_chain_verifiable(int seed)
    {
        var random = new Random(seed);
        for (var time = 1; time <= 300; time++)
        {
            var options = new AuditOptions(random.Next(1, 8000), time - random.Next(40));
            Apply(Put("a"), Event with { TimeUnixMs = time, Reason = new('x', random.Next(200)), Options = options });

            Assert.InRange(Log.SizeBytes, 1, options.KeepBytes + 400);
            Assert.All(Log.Entries(), one => Assert.InRange(one.Event.TimeUnixMs, options.KeepSinceUnixMs, time));
            Assert.Equal(new(Log.Count, $"{time}:{Log.Newest!.Hash}", null), AuditVerifier.Verify(Log.Entries()));
        }

        Apply(seed == 1 ? new AuthCommand(new AddRole("r")) : Put("a"), Event);
        var (writer, reader) = (new KeySpaceSnapshotWriter(_space.Publish()), new KeySpaceSnapshotReader());
        for (var piece = new ArrayBufferWriter<byte>(); writer.WriteNext(piece, random.Next(1, 50)); piece.Clear())
        {
            reader.Feed(piece.WrittenSpan);
        }

        var restored = reader.Complete().View.Audit;
        Assert.Equal(Log.Entries(), restored.Entries());
        Assert.Equal(Log.SizeBytes, restored.SizeBytes);
    }

    [Fact]
    public void A_level_outlives_retention_and_a_backup()
    {
        Assert.Null(Log.Level);
        Apply(Put("a"), Event);
        Assert.Equal(FeatureLevel.Third, Log.Level);

        Apply(Put("a"), Event with { Options = new(Level: FeatureLevel.Fifth) });
        Apply(Put("a"), Event with { Options = new(KeepBytes: 1, Level: FeatureLevel.Fourth) });

        Assert.Equal(1, Log.Count);
        Assert.Equal(FeatureLevel.Fifth, AuditLog.Load([.. Log.Encoded]).Level);
        Assert.Null(AuditVerifier.Verify(Log.Entries()).Problem);
    }

    [Fact]
    public void The_level_of_a_later_release_is_refused()
    {
        var audit = Event with { Options = new(Level: Enum.GetValues<FeatureLevel>()[^1] + 1) };
        Apply(Put("a"), Event);
        byte[] entry = [(byte)(audit.Options.Level + 1), .. Log.Encoded.Single()[1..]];

        Assert.Throws<FormatException>(() => CommandCodec.Decode(CommandCodec.Encode(Put("a") with { Audit = audit })));
        Assert.Throws<FormatException>(() => AuditLog.Load([entry]));
    }

    /// <summary>0.3 reads options up to 1 and entries of version 1. 0.4 reads options up to 3 and version 2.</summary>
    [Theory]
    [InlineData(FeatureLevel.Third, 0, 1)]
    [InlineData(FeatureLevel.Fourth, 2, 2)]
    [InlineData(FeatureLevel.Fifth, 4, 3)]
    [InlineData(FeatureLevel.Sixth, 6, 4)]
    public void A_level_stops_only_the_releases_before_it(FeatureLevel level, byte option, byte version)
    {
        var audit = Event with { Options = new(Level: level) };
        var commandBytes = CommandCodec.Encode(Put("a")).Length;
        Apply(Put("a"), audit);

        Assert.Equal(option, CommandCodec.Encode(Put("a") with { Audit = audit })[^commandBytes]);
        Assert.Equal(version, Log.Encoded.Single()[0]);
    }

    [Fact]
    public void Any_changed_byte_is_found()
    {
        Chain(3);
        List<byte[]> stored = [.. Log.Encoded.Select(static one => one.ToArray())];
        foreach (var entry in stored)
        {
            // The first byte is the level, which is no part of the event.
            for (var i = 1; i < entry.Length; i++)
            {
                entry[i] ^= 2;
                var error = Record.Exception(() =>
                    Assert.NotNull(AuditVerifier.Verify(AuditLog.Load(stored).Entries()).Problem)
                );
                Assert.True(error is null or FormatException, $"byte {i}: {error}");
                entry[i] ^= 2;
            }
        }
    }

    [Theory]
    [InlineData("1234", 0, null)]
    [InlineData("1234", 4, null)]
    [InlineData("34", 2, null)]
    [InlineData("123", 0, null)]
    [InlineData("123", 4, "The log ends before entry 4")]
    [InlineData("", 1, "The log ends before entry 1")]
    [InlineData("234", 0, "The entries before 2 are missing")]
    [InlineData("34", 1, "The entries before 3 are missing")]
    [InlineData("124", 0, "Entry 3 is missing")]
    [InlineData("1324", 0, "Entry 2 is missing")]
    public void A_removed_entry_is_found_but_at_the_end_only_with_a_checkpoint(string kept, int mark, string? problem)
    {
        var chain = Chain(4);

        var verdict = AuditVerifier.Verify(
            kept.Select(one => chain[one - '1']),
            mark > 0 ? (mark, chain[mark - 1].Hash) : null
        );

        Assert.StartsWith(problem ?? "intact", verdict.Problem ?? "intact", StringComparison.Ordinal);
    }

    [Fact]
    public void An_entry_with_a_recomputed_hash_is_found_by_its_successor_or_a_checkpoint()
    {
        var chain = Chain(2);
        var forged = chain[0] with { Event = Event with { User = "eve" } };
        forged = forged with { Hash = forged.ComputeHash() };

        Assert.Contains("was replaced", AuditVerifier.Verify([forged, chain[1]]).Problem, StringComparison.Ordinal);
        Assert.Contains(
            "differs",
            AuditVerifier.Verify([forged], (1, chain[0].Hash)).Problem,
            StringComparison.Ordinal
        );
    }

    private static WriteCommand Put(string key) => new(new PutOperation(Text.Bytes(key), default));

    private void Apply(Command command, AuditEvent? audit) =>
        _space.Apply(CommandCodec.Decode(CommandCodec.Encode(command with { Audit = audit })));

    private List<AuditEntry> Chain(int count)
    {
        while (Log.Count < count)
        {
            Apply(Put("a"), Event);
        }

        return [.. Log.Entries()];
    }
}
