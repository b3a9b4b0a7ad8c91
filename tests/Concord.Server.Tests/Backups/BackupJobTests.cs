using Concord.Backups;
using Concord.Mvcc;
using Concord.Node;
using Concord.Operations;
using Concord.Raft;
using Concord.Settings;
using Concord.Storage;
using Concord.Store;
using Concord.Tests.Cli;
using Concord.Tests.Store;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Backups;

public sealed class BackupJobTests : IDisposable
{
    private const int Keep = 3;

    private readonly TemporaryDirectory _files = new();
    private readonly FakeTimeProvider _time = new();
    private readonly MemoryFolder _folder = new();
    private readonly ExportingStore _store;

    public BackupJobTests() => _store = new(_time);

    private BackupLedger Ledger => BackupLedger.Of(_store.View)!;

    public void Dispose()
    {
        _store.Dispose();
        _folder.Dispose();
        _files.Dispose();
    }

    [Fact]
    public void An_edited_ledger_expires_no_foreign_file()
    {
        string[] names = ["notes.txt", BackupName.New(_time.GetUtcNow(), clusterId: 2, revision: 1).ToString()];

        Assert.Empty(new BackupLedger(1, _time.GetUtcNow(), "", 0, names, true).Expired(names.ToHashSet(), keep: 1));
    }

    [Fact]
    public async Task The_newest_backups_stay_and_those_that_somebody_deleted_do_not_count()
    {
        var names = await TakeAsync(5);
        Assert.Equal(names[2..], _folder.Files.Keys);
        Assert.Equal(names[2..], Ledger.Names);

        _folder.Files.Remove(names[4]);
        var next = await TakeAsync(1);

        Assert.Equal([names[2], names[3], next[0]], _folder.Files.Keys);
    }

    [Fact]
    public async Task A_backup_is_due_after_the_interval_for_a_new_target_and_after_a_wrong_clock()
    {
        await TakeAsync(1);
        _time.Advance(TimeSpan.FromMinutes(59));

        Assert.Null(await RunAsync(_store));
        Assert.True(Ledger.IsDue(Ledger.Time, TimeSpan.FromHours(1), "elsewhere"));
        Assert.True(Ledger.IsDue(Ledger.Time.AddYears(-1), TimeSpan.FromHours(1), Ledger.Target));
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.NotNull(await RunAsync(_store));
    }

    [Theory]
    [InlineData("put")]
    [InlineData("flip")]
    [InlineData("truncate")]
    [InlineData("open")]
    public async Task A_failed_upload_removes_no_backup_and_does_not_reset_the_age(string fault)
    {
        var good = await TakeAsync(Keep);
        var newest = Ledger.Time;
        _folder.Fails = step => step == fault;

        await Assert.ThrowsAsync<BackupException>(() => TakeAsync(1));

        Assert.Equal(good, _folder.Files.Keys);
        Assert.Equal(newest, Ledger.Time);
        Assert.Empty(Directory.GetFiles(_files.Path, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task A_backup_counts_although_pruning_fails_and_the_next_one_catches_up()
    {
        await TakeAsync(Keep);
        _folder.Fails = step => step == "delete";
        await Assert.ThrowsAsync<BackupException>(() => TakeAsync(1));
        Assert.Equal((_time.GetUtcNow(), Keep + 1), (Ledger.Time, Ledger.Names.Count));

        _folder.Fails = _ => false;
        await TakeAsync(1);

        Assert.Equal(Keep, _folder.Files.Count);
    }

    [Theory]
    [InlineData(1, "none")]
    [InlineData(1, "{}")]
    [InlineData(2, "none")]
    [InlineData(2, "restored")]
    public async Task An_emptied_a_restored_or_another_cluster_removes_only_its_own(uint cluster, string ledger)
    {
        var good = await TakeAsync(Keep);
        using var other = new ExportingStore(_time, cluster);
        if (ledger != "none")
        {
            other.Apply(
                new WriteCommand(
                    new PutOperation(BackupLedger.Key, ledger == "{}" ? "{}"u8.ToArray() : Ledger.Encode())
                )
            );
        }

        var own = await TakeAsync(Keep + 2, other);

        Assert.Equal([.. good, .. own[2..]], _folder.Files.Keys);
    }

    /// <summary>At any step, the target may fail, or a new leader may overtake the old one.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task No_sequence_of_faults_and_leader_changes_leaves_too_few_good_backups(int seed)
    {
        var random = new Random(seed);
        await TakeAsync(Keep);
        _folder.Fails = _ =>
        {
            Assert.InRange(_folder.Files.Count(file => file.Value.IsGood), Keep, int.MaxValue);
            if (random.Next(12) == 0)
            {
                TryAsync().GetAwaiter().GetResult();
            }

            _store.IsWithoutLeader = random.Next(6) == 0;
            return random.Next(8) == 0;
        };

        for (var round = 0; round < 30; round++)
        {
            await TryAsync();
        }

        (_folder.Fails, _store.IsWithoutLeader) = (_ => false, false);
        await TakeAsync(1);
        Assert.Equal(
            [true, true, true],
            Ledger.Names.Where(_folder.Files.ContainsKey).Select(name => _folder.Files[name].IsGood)
        );

        async Task TryAsync()
        {
            _store.IsWithoutLeader = false;
            var error = await Record.ExceptionAsync(() => TakeAsync(1));
            Assert.True(error is null or BackupException or StoreException, error?.ToString());
        }
    }

    private async Task<string[]> TakeAsync(int count, ExportingStore? store = null)
    {
        var names = new string[count];
        for (var i = 0; i < count; i++)
        {
            _time.Advance(TimeSpan.FromHours(1));
            names[i] = (await RunAsync(store ?? _store))!.Name;
        }

        return names;
    }

    /// <summary>Each run is that of another member, which knows only what is in the store.</summary>
    private Task<BackupFile?> RunAsync(ExportingStore store)
    {
        var options = new ServerOptions
        {
            DataDir = Path.Combine(_files.Path, Path.GetRandomFileName()),
            Backups = new() { Target = "memory", Keep = Keep },
        };
        return new BackupJob(store, store, options).RunAsync(_folder, TestContext.Current.CancellationToken);
    }

    private sealed class MemoryFolder : BackupFolder
    {
        private readonly TemporaryDirectory _downloads = new();

        public SortedDictionary<string, (byte[] Bytes, bool IsGood)> Files { get; } = new(StringComparer.Ordinal);

        public Func<string, bool> Fails { get; set; } = _ => false;

        public override string AddressOf(string name) => name;

        public override IReadOnlyList<BackupFile> List(CancellationToken cancellation)
        {
            Step("list");
            return [.. Files.Select(file => new BackupFile(file.Key, file.Value.Bytes.Length))];
        }

        public override void Put(string name, string localFile, CancellationToken cancellation)
        {
            Step("put");
            var bytes = File.ReadAllBytes(localFile);
            Files[name] =
                Fails("truncate") ? (bytes[..^1], false)
                : Fails("flip") ? ([.. bytes[..^30], (byte)~bytes[^30], .. bytes[^29..]], false)
                : (bytes, true);
        }

        public override SnapshotReader Open(string name, CancellationToken cancellation)
        {
            Step("open");
            File.WriteAllBytes(Path.Combine(_downloads.Path, name), Files[name].Bytes);
            return SnapshotFile.Open(new FileDisk(_downloads.Path), name);
        }

        public override void Delete(string name, CancellationToken cancellation)
        {
            Step("delete");
            Files.Remove(name);
        }

        public override void Dispose()
        {
            _downloads.Dispose();
            base.Dispose();
        }

        private void Step(string step)
        {
            if (Fails(step))
            {
                throw new BackupException(step);
            }
        }
    }

    private sealed class ExportingStore(TimeProvider time, ulong cluster = 1) : BareStore(time), IStoreMaintenance
    {
        public override StoreStatus Status => base.Status with { ClusterId = cluster };

        public long? StateReplacedAt => null;

        public bool HasFailed => false;

        public bool HasDiverged => false;

        public bool IsDiskFull => false;

        public bool IsOverQuota => false;

        public IEnumerable<ulong> MembersWithoutSpace => [];

        public bool RefusesGrowth { get; set; }

        public Task<IStateExport> ExportAsync(CancellationToken cancellation) =>
            Task.FromResult<IStateExport>(new Export(View));
    }

    private sealed record Export(KeySpaceView View, long Index = 1, long Term = 1, bool IsEmpty = false) : IStateExport
    {
        public CancellationToken Outgrown => default;

        public byte[] EncodeMembership() =>
            MembershipCodec.Encode(new ClusterFounding([new("here", ["http://127.0.0.1:1"])], "").Membership);

        public void Dispose() { }
    }
}
