using Concord.Configuration.Model;
using Concord.Regions.Rollouts;

namespace Concord.Tests.Regions;

/// <summary>
/// Runs the real rules over a model of the stores. Each region has several leaders at once, which stall or crash
/// between any read and its write.
/// </summary>
public sealed class RegionalSimulationTests
{
    public enum Bug
    {
        None,
        OriginalIsNotCompared,
        PartIsNotCompared,
        OlderCopyReplaces,
    }

    [Fact]
    public void Regions_go_in_order_and_all_or_none_keep_the_change()
    {
        var ends = Runs(Bug.None).SelectMany(static one => one.Parts).Select(static part => part.Stage);
        Assert.Equal(
            [
                RegionStage.Completed,
                RegionStage.Aborted,
                RegionStage.Refused,
                RegionStage.Reverted,
                RegionStage.Skipped,
            ],
            ends.Distinct().Order()
        );
    }

    [Theory]
    [InlineData(Bug.OriginalIsNotCompared)]
    [InlineData(Bug.PartIsNotCompared)]
    [InlineData(Bug.OlderCopyReplaces)]
    public void A_deliberate_bug_is_found(Bug bug) => Assert.Throws<Xunit.Sdk.TrueException>(() => Runs(bug));

    private static List<RegionalRollout> Runs(Bug bug) =>
        [.. Enumerable.Range(1, 2_000).Select(seed => new World(seed, bug).Run())];

    private sealed class World(int seed, Bug bug)
    {
        private const int Count = 3;
        private readonly Random _random = new(seed);
        private readonly RegionalRollout?[] _copies = new RegionalRollout?[Count];
        private readonly RegionPart?[] _parts = [new("0", "0", RegionStage.Running, 1), null, null];
        private readonly RolloutState?[] _local = [RolloutState.Running, null, null];
        private readonly bool[] _isReverted = new bool[Count];
        private readonly List<Action> _stalled = [];

        private RegionalRollout Original => _copies[0]!;

        public RegionalRollout Run()
        {
            _copies[0] = new(
                "",
                1,
                [.. _parts.Select(static (own, i) => own ?? new($"{i}", $"{i}", RegionStage.Waiting))]
            );
            for (var step = 0; !Original.HasEnded || _stalled.Count > 0; step++)
            {
                Check(step < 20_000, "it does not end");
                Step(_random.Next(Count), Original.HasEnded ? 99 : _random.Next(100));
            }

            var kept = _local.Where((state, i) => state is not (null or RolloutState.Aborted) && !_isReverted[i]);
            Check(kept.Count() == (Original.AbortReason is null ? Count : 0), "the regions differ at the end");
            return Original;
        }

        private void Step(int region, int dice)
        {
            if (dice == 0 && region == 0)
            {
                Store(0, RegionalRules.Abort(Original, "by hand"));
            }
            else if (dice < 8 && _local[region] is RolloutState.Running or RolloutState.Paused)
            {
                _local[region] = dice switch
                {
                    1 => RolloutState.Aborted,
                    2 => RolloutState.Paused,
                    _ => RolloutState.Completed,
                };
            }
            else if (dice < 20)
            {
                Coordinate(Original, [_parts[0]!]);
            }
            else if (dice < 40 && _parts[region] is { } own)
            {
                var (copy, local) = (_copies[region]!, _local[region]);
                _stalled.Add(() => Participate(region, copy, own, local));
            }
            else if (_stalled.Count > 0)
            {
                var next = _stalled[_random.Next(_stalled.Count)];
                _stalled.Remove(next);
                if (_random.Next(10) > 0)
                {
                    next();
                }
            }
        }

        private void Coordinate(RegionalRollout read, RegionPart[] reports) =>
            _stalled.Add(() =>
            {
                if (reports.Length < Count)
                {
                    Coordinate(read, [.. reports, Exchange(read, reports.Length)]);
                }
                else if (Original == read || bug == Bug.OriginalIsNotCompared)
                {
                    Store(0, RegionalRules.Next(read, reports));
                }
            });

        private RegionPart Exchange(RegionalRollout sent, int region)
        {
            var known = sent.Parts[region];
            if (known.Stage == RegionStage.Waiting || _random.Next(4) == 0)
            {
                return known;
            }

            if (RegionalRules.Replaces(sent, _copies[region]) || bug == Bug.OlderCopyReplaces)
            {
                Store(region, sent);
            }

            return _parts[region] ??= known;
        }

        private void Participate(int region, RegionalRollout copy, RegionPart own, RolloutState? local)
        {
            if (_parts[region] != own && bug != Bug.PartIsNotCompared)
            {
                return;
            }

            switch (RegionalRules.DutyOf(copy, own, local))
            {
                case RegionDuty.Start when _random.Next(10) == 0:
                    _parts[region] = own with { Stage = RegionStage.Refused };
                    break;
                case RegionDuty.Start:
                    Check(_local[region] is null, "a region starts twice");
                    Check(_local[..region].All(static one => one == RolloutState.Completed), "a region starts early");
                    _local[region] = RolloutState.Running;
                    _parts[region] = own with { Stage = RegionStage.Running, Release = 1 };
                    break;
                case RegionDuty.Abort when _local[region] != RolloutState.Completed:
                    _local[region] = RolloutState.Aborted;
                    break;
                case RegionDuty.Revert:
                    Check(!_isReverted[region], "a region reverts twice");
                    (_isReverted[region], _parts[region]) = (true, own with { Stage = RegionStage.Reverted });
                    break;
                case RegionDuty.Skip:
                    _parts[region] = own with { Stage = RegionStage.Skipped };
                    break;
                case RegionDuty.Report:
                    _parts[region] = own with { Stage = RegionalRules.StageOf(local) };
                    break;
            }
        }

        private void Store(int region, RegionalRollout next)
        {
            Check(_copies[region]?.AbortReason is null || next.AbortReason is not null, "an abort is lost");
            Check(_copies[region] is not { HasEnded: true } ended || ended == next, "the outcome changes");
            _copies[region] = next;
        }

        private void Check(bool holds, string problem) => Assert.True(holds, holds ? null : $"Seed {seed}: {problem}");
    }
}
