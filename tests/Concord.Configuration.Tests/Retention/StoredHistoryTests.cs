using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Tests.Configs;

namespace Concord.Tests.Retention;

public sealed class StoredHistoryTests : HistoryTest
{
    private IEnumerable<KeyVersion> Stored =>
        Centre.Store.State().Items(ConfigKeys.ContentsBetween(Shop, 0, long.MaxValue));

    [Fact]
    public void A_delta_restores_its_target_and_grows_only_with_the_edits()
    {
        for (var seed = 0; seed < 500; seed++)
        {
            var random = new Random(seed);
            var source = random.GetItems("abcdefgh"u8[..random.Next(1, 9)], random.Next(3) * random.Next(2_000));
            var (target, edits) = (source.ToList(), random.Next(5));
            for (var i = 0; i < edits; i++)
            {
                var at = random.Next(target.Count + 1);
                target.RemoveRange(at, Math.Min(random.Next(50), target.Count - at));
                target.InsertRange(at, random.GetItems("ax"u8, random.Next(20)));
            }

            var delta = ByteDelta.Create(source, [.. target]);

            Assert.True(target.SequenceEqual(ByteDelta.Apply(source, delta)), $"seed {seed}");
            Assert.True(delta.Length <= 60 * (edits + 1), $"seed {seed}");
        }
    }

    [Fact]
    public async Task Old_versions_are_deltas_in_bounded_chains_and_the_live_one_is_whole()
    {
        await ReleaseAsync(200);

        Assert.Equal(
            [64, 128, 192, 200],
            Stored.Where(static item => !ReleaseContent.IsDelta(item.ValueSpan)).Select(ConfigKeys.NumberOf)
        );
        Assert.InRange(Stored.Sum(static item => item.Value.Length), 0, 200 * Padding.Length / 10);
    }

    [Fact]
    public async Task A_base_that_was_edited_by_hand_gives_an_error_and_no_wrong_settings()
    {
        await ReleaseAsync(2);
        await WriteAsync(2, $"first=2\n{Padding}n=2\n");

        Assert.Throws<InvalidDataException>(() => Centre.Store.State().Document(Shop, 1));
    }

    [Fact]
    public async Task An_interrupted_replay_of_whole_versions_continues_to_the_right_answer()
    {
        for (var release = 1; release <= 100; release++)
        {
            await WriteAsync(release, $"first=1\nhalf={release / 60}\nn={release}");
        }

        for (var attempt = 0; attempt < 3; attempt++)
        {
            Assert.Throws<TimeoutException>(Replay);
        }

        Assert.Equal(
            new Dictionary<string, long>
            {
                ["first"] = 1,
                ["half"] = 60,
                ["n"] = 100,
            },
            Replay()
        );

        IReadOnlyDictionary<string, long> Replay()
        {
            var steps = 0;
            return Centre
                .Store.State(Centre.Keys, () => _ = ++steps > 30 ? throw new TimeoutException() : 0)
                .LastChanges(new(Shop, 100, ConfigFormat.Properties, false, 1));
        }
    }

    [Fact]
    public async Task A_rewrite_reaches_all_versions_and_caches_while_a_release_comes_between()
    {
        await ReleaseAsync(300);
        Assert.Equal(["1", "1"], [await FirstAsync(7), await FirstAsync(0)]);
        await Centre.PutAsync("shop/prod", $"first=1\n{Padding}n=301\n");
        Centre.BeforeApply = () =>
            Centre.BeforeApply = () => Centre.PublishElsewhereAsync("shop/prod").Wait(Cancellation);

        Assert.Equal(301, await RewriteAsync("first=1", "first=masked"));

        Assert.Equal(["masked", "masked"], [await FirstAsync(7), await FirstAsync(0)]);
        Assert.All(Versions, n =>
            Assert.Equal($"first=masked\n{Padding}n={n}\n", Centre.Store.State().Document(Shop, n)!.Content)
        );
        Assert.DoesNotContain(Stored, static item => item.ValueSpan.IndexOf("first=1"u8) >= 0);
        Assert.Equal(0, await RewriteAsync("first=1", "first=masked"));

        async Task<string> FirstAsync(long release) =>
            (await Centre.SubscribeAsync(new MuteConnection(), 0, ConfigCentre.Key("shop", "prod", "", release)))
                .Group
                .Published
                .View
                .Settings[0]
                .Value;
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Random_releases_rollbacks_rewrites_and_prunes_agree_with_a_list_of_all_versions(int seed)
    {
        var random = new Random(seed);
        List<(string? Text, string Author)> model = [(null, "")];
        var pins = new HashSet<int>();
        for (var step = 0; step < 250; step++)
        {
            var (author, kept) = ($"author{step}", Versions);
            var some = kept.Count == 0 ? 0 : (int)kept[random.Next(kept.Count)];
            switch (some == 0 ? -1 : random.Next(16))
            {
                case 0:
                    await PruneAsync(new() { Keep = random.Next(1, 9) }, Check);
                    break;
                case 1 or 2:
                    await PinAsync(some, !pins.Remove(some) && pins.Add(some));
                    break;
                case 3 or 4 when model[some].Text != model[^1].Text:
                    await RollbackAsync(some);
                    model.Add((model[some].Text, "ann"));
                    break;
                case 5:
                    var comment = $"#c{random.Next(3)}";
                    await RewriteAsync(comment, comment + "!");
                    model = model.ConvertAll(one =>
                        (one.Text?.Replace(comment, comment + "!", StringComparison.Ordinal), one.Author)
                    );
                    break;
                default:
                    var key = $"k{random.Next(12)}=";
                    var lines = Lines(model.Count - 1).Where(line => !line.StartsWith(key, StringComparison.Ordinal));
                    var text =
                        model[^1].Text is not null && random.Next(40) == 0
                            ? null
                            : $"#c{random.Next(3)} {step}\n{Padding}"
                                + string.Join('\n', lines.Append(random.Next(5) == 0 ? "" : key + random.Next(3)));
                    await Centre.Drafts.PutAsync(
                        Shop,
                        text is null ? null : new(ConfigFormat.Properties, text),
                        author,
                        Cancellation,
                        Configuration.Drafts.DraftWriter.Overwrite
                    );
                    await Centre.Releases.PublishAsync(
                        [ConfigCentre.Target("shop/prod")],
                        new(author, ""),
                        Cancellation
                    );
                    model.Add((text, author));
                    break;
            }
        }

        Check();

        IEnumerable<string> Lines(int release) =>
            (model[release].Text ?? "").Split('\n').Where(static line => line.StartsWith('k'));

        void Check()
        {
            // Another member has no caches, like this one after a restart.
            var state = (random.Next(2) == 0 ? Centre.Store : Centre.OtherMember()).State();
            var kept = Versions.ConvertAll(static release => (int)release);
            Assert.Empty(pins.Append(model.Count - 1).Except(kept));
            foreach (var gone in Enumerable.Range(1, model.Count - 1).Except(kept).Where(_ => random.Next(10) == 0))
            {
                Assert.Equal(
                    ConfigErrorCode.ReleasePruned,
                    Assert.Throws<ConfigException>(() => state.At(Shop, gone)).Error.Code
                );
            }

            foreach (var release in kept)
            {
                Assert.Equal(model[release].Text, state.At(Shop, release).Document?.Content);
                var changes = state.LastChanges(state.After(release).Head(Shop)!);
                foreach (var line in Lines(release))
                {
                    var since = Enumerable.Range(1, release).Last(one => !Lines(one - 1).Contains(line));
                    Assert.Equal(since, changes[line.Split('=')[0]]);
                    Assert.Equal(model[since].Author, KeyHistory.Authors(state, Shop, release)(since));
                }
            }
        }
    }

    private Task WriteAsync(long release, string text) =>
        Centre.WriteAsync(
            ConfigKeys.Content(Shop, release),
            new ReleaseContent.Written(new(ConfigFormat.Properties, text)).Encode()
        );

    private Task<int> RewriteAsync(string old, string text) =>
        new HistoryRewriter(Centre.Store).RewriteAsync(
            Shop,
            document => document with { Content = document.Content.Replace(old, text, StringComparison.Ordinal) },
            Cancellation
        );
}
