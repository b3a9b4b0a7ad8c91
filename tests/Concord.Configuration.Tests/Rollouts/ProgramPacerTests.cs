using Concord.Configuration.Rollouts;

namespace Concord.Tests.Rollouts;

public sealed class ProgramPacerTests
{
    private const int RoundMs = 500;

    private readonly List<PacedProgram> _programs = [];
    private ProgramPacer _pacer = new();
    private long _nowMs;

    public enum Bug
    {
        None,
        NewLeaderDoesNotWait,
        SilenceIsIgnored,
    }

    [Fact]
    public void Each_environment_restarts_a_tenth_or_one()
    {
        Add("shop/prod", 25, ProgramState.Queued);
        Add("shop/dev", 2, ProgramState.Queued);
        Assert.Equal([2, 1], Run(10_000).CountBy(static one => one.Environment).Select(static one => one.Value));
    }

    [Fact]
    public void A_program_that_dies_in_its_restart_delays_the_next_one_for_a_while()
    {
        Add("shop/prod", 2, ProgramState.Queued);
        _programs.Remove(Assert.Single(Run(10_000)));
        Assert.Empty(Run(ProgramPacer.VanishedMs - 1_000));
        Assert.Equal(_programs, Run(2_000));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_program_that_hangs_stalls_the_queue_once(bool takesItsPermit)
    {
        Add("shop/prod", 3, ProgramState.Queued);
        Assert.Equal([_programs[0]], Run(10_000));
        Set(0, takesItsPermit ? ProgramState.Down : ProgramState.Queued);
        Assert.DoesNotContain(_programs[1], Run(ProgramPacer.StallMs - 10_000));
        Assert.Contains(_programs[1], Run(10_000));
        Assert.DoesNotContain(_programs[2], Run(10_000));
        Set(1, ProgramState.Ready);
        Assert.Contains(_programs[2], Run(RoundMs));
    }

    [Fact]
    public void A_crash_loop_stalls_the_queue_once()
    {
        Add("shop/prod", 3, ProgramState.Queued);
        _programs.Add(new("shop/prod", "crash-1", ProgramState.Down));
        Assert.Equal([_programs[0]], Run(ProgramPacer.StallMs + 10_000));

        _programs[3] = new("shop/prod", "crash-2", ProgramState.Ready);
        Set(0, ProgramState.Down);
        Assert.Empty(Run(10_000));
        _programs[3] = new("shop/prod", "crash-3", ProgramState.Down);
        Set(0, ProgramState.Ready);
        Assert.Equal([_programs[1]], Run(RoundMs));
    }

    [Fact]
    public void It_needs_no_rounds_after_the_last_permit()
    {
        Add("shop/prod", 1, ProgramState.Queued);
        Run(10_000);
        Set(0, ProgramState.Down);
        Run(ProgramPacer.VanishedMs);
        Assert.True(_pacer.IsIdle);
    }

    [Fact]
    public void Programs_restart_one_at_a_time_under_leader_changes_silent_members_and_crashes() =>
        Assert.Null(FirstViolation(Bug.None));

    [Theory]
    [InlineData(Bug.NewLeaderDoesNotWait)]
    [InlineData(Bug.SilenceIsIgnored)]
    public void A_deliberate_bug_is_found(Bug bug) =>
        Assert.Contains("two programs are down", FirstViolation(bug), StringComparison.Ordinal);

    private string? FirstViolation(Bug bug) =>
        Enumerable.Range(0, 1_000).Select(seed => Simulate(seed, bug)).FirstOrDefault(static one => one is not null);

    /// <summary>
    /// One release reaches the programs at different times. Permits arrive late or never. Once, a member is silent
    /// with some of the programs, and a process that dies in its restart has a successor after some seconds.
    /// </summary>
    private string? Simulate(int seed, Bug bug)
    {
        var random = new Random(seed);
        var programs = Enumerable
            .Range(0, random.Next(2, 9))
            .Select(i => new Simulated(i, random.Next(40), random.Next(5) == 0))
            .ToList();
        var silentFrom = random.Next(60);
        var silentUntil = silentFrom + random.Next(25);
        _pacer = new();
        for (var round = 0; !programs.TrueForAll(one => one.ReadyAt <= round); round++, _nowMs += RoundMs)
        {
            foreach (var one in programs.Where(one => one.PermitAt == round))
            {
                if (programs.Exists(other => other.StateAt(round) == ProgramState.Down))
                {
                    return $"Seed {seed}, round {round}: two programs are down.";
                }

                one.Restart(round, random);
            }

            // A new leader cannot know of a program that is gone, or goes before its first list.
            if (random.Next(15) == 0 && !programs.Exists(one => one.MayVanish(round)))
            {
                _pacer = new();
                if (bug == Bug.NewLeaderDoesNotWait)
                {
                    _pacer.Next([], true, _nowMs - ProgramPacer.SettleMs);
                }
            }

            var isSilent = round >= silentFrom && round < silentUntil;
            var listed = programs.FindAll(one => !one.IsGone(round) && !(isSilent && one.Number % 3 == 0));
            var holders = _pacer.Next(
                listed.Select(one => new PacedProgram("shop/prod", one.IdAt(round), one.StateAt(round))),
                !isSilent || bug == Bug.SilenceIsIgnored,
                _nowMs
            );
            foreach (var one in listed.Where(one => holders.Exists(holder => holder.Id == one.IdAt(round))))
            {
                one.PermitAt ??= random.Next(5) == 0 ? null : round + random.Next(1, 4);
            }

            if (round == 5_000)
            {
                return $"Seed {seed}: it does not end.";
            }
        }

        return null;
    }

    private void Add(string environment, int count, ProgramState state) =>
        _programs.AddRange(Enumerable.Range(0, count).Select(i => new PacedProgram(environment, $"p{i}", state)));

    private void Set(int index, ProgramState state) => _programs[index] = _programs[index] with { State = state };

    /// <returns>The holders of the last round.</returns>
    private List<PacedProgram> Run(long ms)
    {
        List<PacedProgram> holders = [];
        for (var end = _nowMs + ms; _nowMs < end; _nowMs += RoundMs)
        {
            holders = _pacer.Next(_programs, isComplete: true, _nowMs);
        }

        return holders;
    }

    /// <summary>Times are rounds.</summary>
    private sealed class Simulated(int number, int queuedAt, bool dies)
    {
        private int? _downAt;
        private (int From, int Until)? _gone;

        public int Number => number;

        public int? PermitAt { get; set; }

        public int? ReadyAt { get; private set; }

        public void Restart(int round, Random random)
        {
            _downAt = round;
            _gone = dies ? (round + 1, round + random.Next(10, 30)) : null;
            ReadyAt = (_gone?.Until ?? round) + random.Next(2, 20);
        }

        public bool IsGone(int round) => round >= _gone?.From && round < _gone?.Until;

        public bool MayVanish(int round) => round < _gone?.Until || (dies && PermitAt > round);

        public string IdAt(int round) => round >= _gone?.Until ? $"successor-{number}" : $"p{number}";

        public ProgramState StateAt(int round) =>
            round switch
            {
                _ when round < queuedAt || round >= ReadyAt => ProgramState.Ready,
                _ when round >= _downAt => ProgramState.Down,
                _ => ProgramState.Queued,
            };
    }
}
