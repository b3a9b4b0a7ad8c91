using System.Text;
using System.Threading.Channels;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

/// <summary>
/// Permissions for configurations are permissions for keys. A user who may publish or edit one application may also
/// write anything else there with any client of etcd. That must not stop the work of others.
/// </summary>
public sealed class StrayKeyTests
{
    private static readonly string[] Keys =
    [
        "",
        "team",
        "team/",
        "team/prod",
        "team/prod/a/b",
        "team/prod/Ä",
        "team/prod/db@a",
        "team/prod/db@b=1,a=2",
        "team/prod/db@a=1,a=1",
        "team/prod/\uFFFD",
    ];

    private static readonly string[] Values =
    [
        "",
        "x",
        "null",
        "{}",
        "[1]",
        """{"release":99,"format":"Yaml"}""",
        """{"release":1,"format":99}""",
        """{"release":-1,"removed":true}""",
        """{"format":"Yaml","author":null}""",
        """{"author":"a","format":"Yaml","others":[null]}""",
    ];

    [Theory]
    [InlineData("heads")]
    [InlineData("drafts")]
    public async Task A_foreign_key_or_value_does_not_affect_other_configurations(string kind)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("team/prod", "t=1\n");
        await centre.ReleaseAsync("orders/prod", "a=1\n");
        await centre.StartHubAsync();
        var connection = new Connection();
        centre.Hub.Add(connection);
        await centre.SubscribeAsync(connection, 1, ConfigCentre.Key("team", "prod"));
        await centre.SubscribeAsync(connection, 2, ConfigCentre.Key("orders", "prod"));

        foreach (var key in Keys)
        {
            await PutAsync(centre, kind, Encoding.UTF8.GetBytes(key), "{}");
        }

        await PutAsync(centre, kind, [0xff], "{}");
        for (var i = 0; i < Values.Length; i++)
        {
            await PutAsync(centre, kind, "team/prod/application"u8.ToArray(), Values[i]);
            await centre.ReleaseAsync("orders/prod", $"a={i + 2}\n");
            await centre.PutAsync("other/prod/imports", ConfigFormat.Yaml, $"# {i}\n- orders\n");
            await centre.PublishAsync("other/prod");
            await connection.ReachAsync(2, $"{i + 2}");
            Assert.Contains(
                "orders",
                (await centre.Reader.ListApplicationsAsync(Page.From(0, ""), default)).Applications.Select(static one =>
                    one.Name
                )
            );
            Assert.Single((await centre.Reader.SearchAsync("a", 0, default)).Found);
            ConfigErrors.Of(
                () => Existence.RequireApplication(centre.Store.State(), "order", ""),
                ConfigErrorCode.UnknownApplication,
                "application"
            );
        }

        // The owner of the application can repair it.
        await centre.Drafts.DiscardAsync(ConfigCentre.Path("team/prod"), default);
        await centre.ReleaseAsync("team/prod", "t=2\n");
        await connection.ReachAsync(1, "2");
    }

    /// <summary>A record that refers to itself would be followed without end.</summary>
    [Fact]
    public async Task A_stored_content_that_refers_to_itself_is_invalid()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("team/prod", "t=1\n");
        var path = ConfigCentre.Path("team/prod");
        await centre.WriteAsync(ConfigKeys.Content(path, 1), new ReleaseContent.Reference(1).Encode());

        Assert.Null(centre.Store.State().Document(path, 1));
    }

    private static Task PutAsync(ConfigCentre centre, string kind, byte[] key, string value) =>
        centre.WriteAsync(
            (byte[])[.. Encoding.UTF8.GetBytes($"/concord/config/{kind}/"), .. key],
            Encoding.UTF8.GetBytes(value)
        );

    private sealed class Connection : WatchConnection
    {
        private readonly Channel<(int, WatchEvent)> _events = Channel.CreateUnbounded<(int, WatchEvent)>();

        /// <summary>Reads events until a view's only setting has this value.</summary>
        public async Task ReachAsync(int subscription, string value)
        {
            using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
            while (true)
            {
                var (number, next) = await _events.Reader.ReadAsync(patience.Token);
                var settings = next switch
                {
                    WatchEvent.Full full => full.View.Settings,
                    WatchEvent.Delta delta => delta.View.Settings,
                    _ => null,
                };
                if (number == subscription && settings is [var only] && only.Value == value)
                {
                    return;
                }
            }
        }

        protected override ValueTask WriteAsync(int subscription, WatchEvent next) =>
            _events.Writer.WriteAsync((subscription, next));
    }
}
