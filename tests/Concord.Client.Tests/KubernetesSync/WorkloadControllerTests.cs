using Concord.Cli.Kubernetes;

namespace Concord.Tests.KubernetesSync;

public sealed class WorkloadControllerTests
{
    private static readonly Candidate Stable = new(new("stable"), 1);
    private static readonly Candidate New = new(new("new"), 2);
    private static readonly Candidate Staged = New with { IsStaged = true };

    private readonly WorkloadController _controller = new(startTime: TimeSpan.FromSeconds(10));
    private readonly HashSet<string> _secrets = ["stable", "new"];
    private Workload _workload = new(WorkloadKind.StatefulSet, "web", "uid", "1")
    {
        Options = new(new("web", "prod"), null, false, "", [], [], Deadline: TimeSpan.FromSeconds(60)),
        State = new(Stable, IsApplied: true, Good: Stable.Reference),
        Reference = Stable.Reference,
        Replicas = 2,
        Rolls = true,
        IsObserved = true,
    };

    [Fact]
    public void A_release_is_applied_when_its_own_pods_have_stayed_ready()
    {
        Step(0, New);
        Step(1, New, Ready(Stable), Ready(Stable));
        Assert.False(Step(20, New, Ready(Stable), Ready(Stable)).IsApplied);
        Step(21, New, Ready(New), Ready(New));
        Step(25, New, Ready(New), Starting(New));
        Step(26, New, Ready(New), Ready(New));

        Assert.False(Step(35, New, Ready(New), Ready(New)).IsApplied);
        Assert.Equal(new(New, true, null, New.Reference, Serial: 2), Step(36, New, Ready(New), Ready(New)));
    }

    [Fact]
    public void The_deadline_begins_again_with_progress_but_not_with_a_flapping_pod()
    {
        Step(0, New);
        Step(1, New, Starting(New));
        Step(50, New, Ready(New), Starting(New));
        Step(60, New, Starting(New), Starting(New));

        Assert.Null(Step(109, New, Ready(New), Starting(New)).Rejection);
        Assert.Equal(
            "No progress for 60 s. The pod p is not ready: Code.",
            Step(110, New, Ready(New), Starting(New)).Rejection?.Reason
        );
        Assert.Equal(Stable.Reference, _workload.Reference);
    }

    [Theory]
    [InlineData(2, "", "stable")]
    [InlineData(3, "", "new")]
    [InlineData(2, "web:2", "new")]
    public void Rejected_settings_return_only_with_another_release_or_image(int release, string images, string secret)
    {
        Step(0, New);
        Assert.Equal(Stable.Reference, Step(1, offered: null, Crashing(New)).Target);
        _workload = _workload with { Images = images };

        Assert.Equal(secret, Step(9999, New with { Release = release }, Ready(Stable), Ready(Stable)).Target?.Secret);
    }

    [Theory]
    [InlineData(true, "stable")]
    [InlineData(false, "new")]
    public void A_later_crash_counts_only_during_the_rollout(bool isStaged, string secret)
    {
        Apply(Staged);

        var state = Step(20, New with { IsStaged = isStaged }, Crashing(New));

        Assert.Equal((secret, !isStaged), (state.Target?.Secret, state.IsApplied));
    }

    [Fact]
    public void An_aborted_release_is_no_fallback()
    {
        Apply(Staged);
        Step(20, Stable);

        Assert.Equal(Stable.Reference, Step(21, Stable, Crashing(Stable)).Target);
    }

    [Theory]
    [InlineData(true, "")]
    [InlineData(false, "new")]
    public void First_settings_are_removed_only_if_the_workload_worked_without_them(bool worked, string secret)
    {
        _workload = _workload with { State = new(), Reference = SecretReference.None };
        var bare = Ready(Stable) with { Secret = "", IsReady = worked };
        Step(0, New, bare, bare);

        Assert.Equal(secret, Step(1, New, Crashing(New)).Target?.Secret);
    }

    [Fact]
    public void Without_its_earlier_secret_a_workload_keeps_the_settings_and_can_recover()
    {
        _secrets.Remove("stable");
        Step(0, New);
        Assert.NotNull(Step(0, New, Crashing(New)).Rejection);
        Assert.Equal(New.Reference, _workload.Reference);

        Apply(New);

        Assert.Null(_workload.State.Rejection);
    }

    [Fact]
    public void A_workload_without_pods_proves_nothing()
    {
        _workload = _workload with { Rolls = false, Replicas = 0 };
        Step(0, New);
        Step(1, New);

        Assert.Equal(new(New, Good: Stable.Reference, Serial: 1), Step(9999, New));
    }

    [Fact]
    public void Only_pods_that_block_a_stateful_set_are_deleted()
    {
        Pod[] pods = [Ready(Stable), Starting(Stable), Crashing(Stable), Ready(New), Starting(New), Crashing(New)];
        var updating = _workload with { Reference = New.Reference };

        Assert.Equal("45", Stuck(0, _workload, pods));
        Assert.Equal("2", Stuck(10, updating, pods));
        Assert.Equal("2", Stuck(39, updating, pods));
        Assert.Equal("12", Stuck(40, updating, pods));
        Assert.Empty(Stuck(99, _workload with { IsObserved = false }, pods));
        Assert.Empty(Stuck(99, _workload with { Rolls = false }, pods));
        Assert.Equal("0", Stuck(99, updating with { State = new(New) }, Starting(New) with { Secret = "" }));

        string Stuck(int second, Workload workload, params Pod[] owned) =>
            string.Concat(
                _controller
                    .StuckPods(
                        workload,
                        owned.Select((pod, i) => pod with { Uid = $"{i}" }),
                        TimeSpan.FromSeconds(second)
                    )
                    .Select(pod => pod.Uid)
            );
    }

    [Theory]
    [InlineData(false, true, "new")]
    [InlineData(false, false, "stable")]
    [InlineData(true, true, "stable")]
    public void A_full_cluster_alone_does_not_undo_a_stable_release(bool isStaged, bool isOtherReady, string secret)
    {
        var offered = New with { IsStaged = isStaged };
        Pod[] pods = [Starting(New) with { Reason = "Unschedulable" }, Starting(New) with { IsReady = isOtherReady }];
        Step(0, offered);
        Step(1, offered, pods);

        Assert.Equal(secret, Step(999, offered, pods).Target?.Secret);
    }

    [Theory]
    [InlineData(false, "new")]
    [InlineData(true, "stable")]
    public void A_full_quota_is_like_a_full_cluster(bool isStaged, string secret)
    {
        var offered = New with { IsStaged = isStaged };
        _workload = _workload with { LacksRoom = true };
        Step(0, offered);
        Step(1, offered, Ready(Stable));

        Assert.Equal(secret, Step(999, offered, Ready(Stable)).Target?.Secret);
    }

    [Theory]
    [InlineData(false, "new")]
    [InlineData(true, "stable")]
    public void A_pod_that_never_ends_does_not_undo_a_stable_release(bool isStaged, string secret)
    {
        var offered = New with { IsStaged = isStaged };
        Step(0, offered);
        Step(1, offered, Ready(New));

        var state = Step(999, offered, Ready(New));

        Assert.Equal((secret, false), (state.Target?.Secret, state.IsApplied));
    }

    [Theory]
    [InlineData(60, "stable")]
    [InlineData(61, "new")]
    public void A_release_that_all_working_nodes_have_had_for_the_deadline_survives_a_crash(int second, string secret)
    {
        Step(0, New);
        Step(1, New, Ready(New));
        Step(second, New, Ready(New));

        Assert.Equal(secret, Step(second + 1, New, Crashing(New)).Target?.Secret);
    }

    [Fact]
    public void A_template_that_loses_its_release_references_is_no_longer_applied()
    {
        _workload = _workload with { Reference = null };

        Assert.False(Step(0, Stable, Ready(Stable), Ready(Stable)).IsApplied);
    }

    [Theory]
    [InlineData("", 0, "stable")]
    [InlineData("now", 0, "new")]
    [InlineData("", 7, "new")]
    public void A_restart_or_a_retry_gives_one_more_attempt(string restartedAt, long retry, string secret)
    {
        Step(0, New);
        Step(1, New, Crashing(New));
        var offered = New with { Retry = retry };
        _workload = _workload with { RestartedAt = restartedAt };

        Assert.Equal(secret, Step(2, offered, Ready(Stable)).Target?.Secret);
        Step(3, offered, Crashing(New));
        Step(4, New, Ready(Stable));
        Assert.Equal(Stable.Reference, Step(5, offered, Ready(Stable)).Target);
    }

    [Fact]
    public void While_the_earlier_settings_fail_too_the_attempts_repeat_with_growing_pauses()
    {
        List<int> attempts = [];
        for (var second = 0; second < 200; second++)
        {
            var running = _workload.Reference == New.Reference ? New : Stable;
            if (Step(second, New, Crashing(running)).Target == New.Reference)
            {
                attempts.Add(second);
            }
        }

        Assert.Equal([0, 2, 33, 94, 155], attempts);
    }

    [Fact]
    public void A_rejection_of_0_4_holds_although_the_workload_was_once_restarted()
    {
        const string Stored = """
            {"wanted":{"reference":{"secret":"new"},"release":2,"isStaged":false,"revision":0},"isApplied":false,
             "rejection":{"reason":"It crashes.","images":""},"good":{"secret":"stable"},"format":1}
            """;
        _workload = _workload with { State = SyncState.Parse(Stored), RestartedAt = "last year" };

        Assert.Equal(Stable.Reference, Step(0, New, Ready(Stable)).Target);
        _workload = _workload with { RestartedAt = "now" };
        Assert.Equal(New.Reference, Step(1, New, Ready(Stable)).Target);
    }

    private static Pod Starting(Candidate with) => new("p", "", "uid", with.Reference.Secret, false, false, "Code");

    private static Pod Ready(Candidate with) => Starting(with) with { IsReady = true };

    private static Pod Crashing(Candidate with) => Starting(with) with { Crashes = true };

    private void Apply(Candidate offered)
    {
        Step(0, offered);
        Step(1, offered, Ready(offered), Ready(offered));
        Assert.True(Step(11, offered, Ready(offered), Ready(offered)).IsApplied);
    }

    private SyncState Step(int second, Candidate? offered, params Pod[] pods)
    {
        var seen = _workload with { IsRolledOut = pods.Count(pod => pod.IsReady) == _workload.Replicas };
        var state = _controller.Next(
            seen,
            offered,
            pods.ToLookup(pod => pod.Secret),
            _secrets.Contains,
            TimeSpan.FromSeconds(second)
        );
        _workload = _workload with { State = SyncState.Parse(state.ToJson()), Reference = state.Target };
        return state;
    }
}
