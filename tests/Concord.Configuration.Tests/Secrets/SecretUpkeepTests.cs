using System.Security.Cryptography;
using Concord.Configuration.Encryption;
using Concord.Configuration.Secrets;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Tests.Configs;

namespace Concord.Tests.Secrets;

public sealed class SecretUpkeepTests : SecretFixture
{
    private DataKeys Keys => DataKeys.Of(Centre.Keys)!;

    private List<KeyVersion> Values => [.. Centre.Store.State().Items(SecretRecords.AllValues)];

    /// <summary>Former leaders commit outdated steps in any order, while people edit and rotate again.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task No_order_of_steps_loses_a_secret(int seed)
    {
        var random = new Random(seed);
        List<(string Text, string Value)> drafted = [(await ReleaseSecretAsync("first"), "first")];
        List<string> released = ["first"];
        List<TransactionOperation> delayed = [];
        for (var i = 0; i < 250; i++)
        {
            switch (random.Next(8))
            {
                case 0:
                    await BeginRotationAsync();
                    break;
                case 1:
                    drafted.Add(((await Centre.PutSecretAsync(Prod, "a", $"v{i}")).Record.Content!, $"v{i}"));
                    await Centre.Drafts.DiscardAsync(ConfigCentre.Path(Prod), default);
                    break;
                case 2:
                    // A mask of a discarded draft is set again. It is refused if its value has been deleted.
                    var (text, value) = drafted[^1];
                    var mask = KeyValuePair.Create("a", Protocol.V1.SecretMask.AllIn(text).Single());
                    var refusal = await Record.ExceptionAsync(async () =>
                    {
                        var path = ConfigCentre.Path(Prod);
                        await Centre.Drafts.EditAsync(path, [mask], [], null, "ann", default);
                        var named = Centre.Store.State().Draft(path)!.Record.Content;
                        await Centre.ReleaseAsync(Prod, $"{named}\n# {i}");
                    });
                    Assert.True(refusal is null or ConfigException { Error.Field: "secret" });
                    released.AddRange(refusal is null ? [value] : []);
                    break;
                case 3 or 4:
                    delayed.AddRange(KeyRotation.Steps(Centre.Store.State(), []));
                    break;
                case > 4 when delayed.Count > 0:
                    await Centre.Store.TryWriteAsync(
                        delayed[^random.Next(1, Math.Min(6, delayed.Count) + 1)],
                        [],
                        default
                    );
                    break;
            }

            Assert.Equal($"a={released[^1]}", Delivered());
        }

        await BeginRotationAsync();
        while (KeyRotation.Steps(Centre.Store.State(), []).FirstOrDefault() is { } step)
        {
            Assert.NotNull(await Centre.Store.TryWriteAsync(step, [], default));
        }

        Assert.Single(Keys.All);
        Assert.Equal(released.Distinct().Count(), Values.Count);
        Assert.Equal(released, released.Select((_, i) => Delivered(i + 1)[2..]));

        Task BeginRotationAsync() =>
            Centre.WriteAsync(SecretRecords.Keys, (Keys with { Pending = Centre.Store.Keyring.Create() }).Put().Value);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Earlier_values_are_encrypted_also_after_a_crash_and_can_be_rolled_back_to(int writesBeforeCrash)
    {
        await Centre.ReleaseAsync(Prod, "a=hunter-1${b}\nb=x");
        await Centre.ReleaseAsync(Prod, "a=hunter-2");
        await ReleaseSecretAsync("hunter-2");
        Centre.BeforeApply = Crash;
        await Assert.ThrowsAsync<IOException>(ProtectAsync);

        await ProtectAsync();

        Assert.DoesNotContain("hunter", Stored, StringComparison.Ordinal);
        Assert.Empty(Centre.Store.State().Items(SecretRecords.AllUnprotected));
        Assert.Empty((await Centre.History.GetAsync(3, default)).Changes);
        await Centre.Releases.RollbackAsync(
            1,
            [],
            new("ann", "") { Confirmed = Configuration.Model.Confirmations.Of("secrets") },
            default
        );
        Assert.Equal("a=hunter-1x b=x", Delivered());
        Assert.DoesNotContain("hunter", Centre.Settings("orders", "prod"), StringComparison.Ordinal);

        void Crash() => Centre.BeforeApply = writesBeforeCrash-- == 0 ? throw new IOException() : Crash;

        Task ProtectAsync() =>
            HistoryProtection.RunAsync(
                Centre.Store,
                Centre.Store.State(),
                Centre.Store.State().Items(SecretRecords.AllUnprotected).Single(),
                default
            );
    }

    [Fact]
    public async Task A_ciphertext_is_useless_in_another_configuration()
    {
        await ReleaseSecretAsync("theirs", "billing/prod");
        await ReleaseSecretAsync("own");

        await Centre.WriteAsync(Values[1].Key, Values[0].Value);

        Assert.ThrowsAny<CryptographicException>(() => Delivered());
    }
}
