using V1 = Concord.Protocol.V1;

namespace Concord.Client.Subscriptions;

/// <summary>The server asks whether this process would accept settings that are not published.</summary>
internal sealed record ConfigQuestion(string Id, SettingsSnapshot Settings)
{
    /// <summary>How long the server waits for an answer.</summary>
    public static TimeSpan TimeLimit { get; } = TimeSpan.FromSeconds(2);

    public static ConfigQuestion From(V1.WatchConfigResponse.Types.Question question) =>
        new(question.Id, SettingsSnapshot.From(question.Settings, isProposed: true));
}
