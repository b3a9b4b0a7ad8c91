using System.Net;
using Concord.Agent;
using Concord.Agent.Cache;
using Concord.Protocol.V1;
using Concord.Tests.Cli;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Agent;

public sealed class AgentSecretsTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_saved_secret_is_readable_only_in_this_run_unless_asked_otherwise(bool saveSecrets)
    {
        using var directory = new TemporaryDirectory();
        var unused = new IPEndPoint(IPAddress.Loopback, 0);
        var options = new AgentOptions
        {
            Name = "host",
            Endpoints = [],
            Listen = unused,
            GossipListen = unused,
            DataDir = directory.Path,
            SaveSecrets = saveSecrets,
        };
        var view = new EffectiveConfiguration
        {
            Settings =
            {
                new Setting { Value = "hunter", Mask = "(secret)" },
            },
        };
        var store = Start();

        store.Remember("view", new ViewId(), view);
        store.Flush();

        var file = File.ReadAllText(store.PathOf("view", new ViewId()));
        Assert.Equal(saveSecrets, file.Contains("hunter", StringComparison.Ordinal));
        Assert.Equal(view, store.Recall("view", new ViewId(), EffectiveConfiguration.Parser));
        Assert.Equal(saveSecrets ? view : null, Start().Recall("view", new ViewId(), EffectiveConfiguration.Parser));

        AnswerStore Start() => new(TestAdmission.Create(), options, new(NullLogger.Instance));
    }
}
