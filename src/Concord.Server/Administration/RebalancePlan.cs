namespace Concord.Server.Administration;

/// <summary>Decides, round by round, how many streams one member gives up. It has no clock.</summary>
internal sealed class RebalancePlan
{
    /// <summary>A load balancer may need a minute to use a member again. Some clients can never reach it.</summary>
    private const int FruitlessRoundsMax = 12;

    private int? _least;
    private int _fruitlessRounds;

    /// <summary>The number of streams to move now. Null if the members are level, or moving does not help.</summary>
    public int? Next(int own, IReadOnlyList<int> others)
    {
        var (least, mean) = (others.Append(own).Min(), others.Append(own).Average());
        _fruitlessRounds = least > _least ? 0 : _fruitlessRounds + 1;
        _least = Math.Max(least, _least ?? 0);
        if (mean - least <= Math.Max(2, mean / 10) || _fruitlessRounds > FruitlessRoundsMax)
        {
            return null;
        }

        // Only a few are moved until they are seen to arrive at the emptiest member.
        return (int)Math.Ceiling(Math.Max(0, own - mean) / (_fruitlessRounds == 0 ? 1 : 20));
    }
}
