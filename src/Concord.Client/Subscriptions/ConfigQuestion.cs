using V1 = Concord.Protocol.V1;

namespace Concord.Client.Subscriptions;

/// <summary>The server asks whether this process would accept settings that are not published.</summary>
internal sealed record ConfigQuestion(string Id, SettingsSnapshot Settings)
{
    public static ConfigQuestion From(V1.WatchConfigResponse.Types.Question question) =>
        new(question.Id, SettingsSnapshot.From(question.Settings, isProposed: true));
}
