namespace Concord.Gossip;

/// <summary>
/// How soon a silent member is declared dead. All members of a group should have the same profile, because the slowest
/// ones determine the speed.
/// </summary>
public enum GossipProfile
{
    /// <summary>One probe per second. It suits any network in one data centre, and busy hosts.</summary>
    Lan,

    /// <summary>
    /// Two probes per second and a shorter suspicion. It suits a quiet network with round trips below 50 ms.
    /// </summary>
    Fast,
}

public static class GossipProfiles
{
    /// <summary>The options with the times of a profile.</summary>
    public static GossipOptions In(this GossipOptions options, GossipProfile profile) =>
        profile switch
        {
            GossipProfile.Fast => options with
            {
                ProbeInterval = 500,
                ProbeTimeout = 200,
                SuspicionMultiplier = 3,
                GossipInterval = 100,
            },
            _ => options,
        };

    /// <summary>Reads the word in the settings. False if there is no such profile.</summary>
    public static bool TryParse(string text, out GossipProfile profile)
    {
        profile = text == "fast" ? GossipProfile.Fast : GossipProfile.Lan;
        return text is "lan" or "fast";
    }
}
