using Concord.Agent;
using Concord.Agent.Cache;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Agent;

/// <summary>A data folder. Stores write on their own threads, so they must finish before it is deleted.</summary>
internal sealed class AgentFolder : IDisposable
{
    private readonly List<AnswerStore> _stores = [];

    public string FullName { get; } = Directory.CreateTempSubdirectory("concord-agent-").FullName;

    public AnswerStore OpenStore(AgentOptions options)
    {
        // A store lists the files only once.
        _stores.ForEach(static store => store.Flush());
        _stores.Add(new(TestAdmission.Create(), options, new(NullLogger.Instance)));
        return _stores[^1];
    }

    /// <summary>Leaves an answer on the disk, as an earlier run of the agent does.</summary>
    public void Save(AgentOptions options, string kind, IMessage question, IMessage answer)
    {
        var store = OpenStore(options);
        store.Remember(kind, question, answer);
        store.Finish();
    }

    public void Dispose()
    {
        _stores.ForEach(static store => store.Finish());
        Directory.Delete(FullName, recursive: true);
    }
}
