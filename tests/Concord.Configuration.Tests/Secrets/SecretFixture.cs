using System.Text;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Mvcc;
using Concord.Tests.Configs;

namespace Concord.Tests.Secrets;

/// <summary>A configuration centre with a master key, and short ways to use <c>orders/prod</c>.</summary>
public abstract class SecretFixture : IAsyncDisposable
{
    protected const string Prod = "orders/prod";

    private protected ConfigCentre Centre { get; } = new();

    /// <summary>The present values of all keys.</summary>
    protected string Stored =>
        string.Concat(
            Centre
                .Store.State()
                .Items(KeyRange.Prefix("/"u8.ToArray()))
                .Select(static one => Encoding.UTF8.GetString(one.ValueSpan))
        );

    public async ValueTask DisposeAsync()
    {
        await Centre.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    protected Task<StoredDraft> PutAsync(ConfigFormat format, string text, params string[] secret) =>
        Centre.Drafts.PutAsync(ConfigCentre.Path(Prod), new(format, text), "ann", default, marks: new(secret, []));

    protected async Task<string> ReleaseSecretAsync(string value, string path = Prod)
    {
        var draft = await Centre.PutSecretAsync(path, "a", value);
        await Centre.PublishAsync(path);
        return draft.Record.Content!;
    }

    /// <summary>What a service gets. It is decrypted again each time.</summary>
    protected string Delivered(long release = 0)
    {
        var state = Centre.Store.State();
        var view = Concord.Configuration.Resolution.ResolvedView.Of(
            state,
            ConfigCentre.Key("orders", "prod", "", release)
        );
        return string.Join(' ', view.Revealed(state).Settings.Select(static one => $"{one.Key}={one.Value}"));
    }
}
