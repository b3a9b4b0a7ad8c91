using Concord.Protocol.V1;
using Google.Protobuf;

namespace Concord.Configuration.Delivery;

/// <summary>Events as the gRPC stream carries them.</summary>
internal static class WatchEventProto
{
    public static byte[] Encode(WatchEvent next) => Message(next).ToByteArray();

    private static WatchConfigResponse Message(WatchEvent next) =>
        next switch
        {
            WatchEvent.Full full => new() { Full = Messages.Effective(full.View) },
            WatchEvent.Delta delta => new() { Delta = Delta(delta) },
            WatchEvent.Heartbeat heartbeat => new() { Heartbeat = new() { Revision = heartbeat.Revision } },
            WatchEvent.Refusal refusal => new() { Refusal = new() { Error = Messages.Error(refusal.Error) } },
            WatchEvent.Restart => new() { Restart = new() },
            WatchEvent.Queued => new() { Queued = new() },
            WatchEvent.Question question => new() { Question = Question(question) },
            _ => throw new System.Diagnostics.UnreachableException(),
        };

    private static WatchConfigResponse.Types.Question Question(WatchEvent.Question question)
    {
        var settings = Messages.Effective(question.View);
        settings.Rendered = question.Rendered;
        return new() { Id = question.Id, Settings = settings };
    }

    private static WatchConfigResponse.Types.Delta Delta(WatchEvent.Delta delta) =>
        new()
        {
            FromVersion = delta.FromVersion,
            Version = delta.View.Version,
            Release = delta.View.Release,
            Revision = delta.View.Revision,
            Staged = delta.View.IsStaged,
            Retry = delta.View.Retry,
            Set = { delta.Changes.Set.Select(Messages.Setting) },
            Removed = { delta.Changes.Removed },
            Problems = { delta.View.ProblemTexts() },
        };
}
