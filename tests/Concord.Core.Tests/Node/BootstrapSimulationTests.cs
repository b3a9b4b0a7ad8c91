using Concord.Node;
using Concord.Tests.Storage;
using Answers = System.Collections.Generic.IReadOnlyList<Concord.Node.BootstrapAnswer?>;

namespace Concord.Tests.Node;

/// <summary>
/// Runs <see cref="BootstrapRule"/> on pods that stop, stall, lose their volumes and grow from three to five. Each
/// question is a step of its own, so answers get stale. Raft is reduced to "a quorum of the voters runs".
/// </summary>
public sealed class BootstrapSimulationTests
{
    private const int SeedCount = 2000;

    private delegate BootstrapStep Rule(bool isFirst, Answers answers, Answers previous);

    [Fact]
    public void No_cluster_is_founded_beside_data_and_all_pods_join_while_a_quorum_has_its_volumes()
    {
        var healed = 0;
        Seeds.Run(SeedCount, seed => healed += new World(seed, BootstrapRule.Decide).Run() ? 1 : 0);
        Assert.True(healed > SeedCount / 10, $"only {healed} runs have checked the joining");
    }

    [Fact]
    public void It_notices_a_founder_that_needs_only_a_majority() =>
        AssertNoticed(158, static (isFirst, answers, previous) =>
            answers.Count(one => one is null) > answers.Count / 2
                ? BootstrapStep.Wait
                : BootstrapRule.Decide(isFirst, Heard(answers), Heard(previous))
        );

    [Fact]
    public void It_notices_that_every_pod_may_found() =>
        AssertNoticed(3, static (_, answers, previous) => BootstrapRule.Decide(true, answers, previous));

    [Fact]
    public void It_notices_a_founder_that_trusts_one_round() =>
        AssertNoticed(80_680, static (isFirst, answers, _) => BootstrapRule.Decide(isFirst, answers, answers));

    [Fact]
    public void A_server_does_not_choose_between_two_clusters() =>
        Assert.Equal(
            BootstrapStep.Wait,
            BootstrapRule.Decide(true, [new(new(1), 7, false), new(new(2), 8, false)], [])
        );

    private static Answers Heard(Answers answers) => [.. answers.Where(one => one is not null)];

    /// <param name="seed">The first one at which the broken rule fails.</param>
    private static void AssertNoticed(int seed, Rule broken)
    {
        new World(seed, BootstrapRule.Decide).Run();
        var error = Assert.Throws<Xunit.Sdk.FalseException>(() => new World(seed, broken).Run());
        Assert.Contains("a second cluster", error.Message, StringComparison.Ordinal);
    }

    /// <param name="Members">The id at the address of each pod.</param>
    private sealed record Cluster(Dictionary<int, ulong> Members, HashSet<ulong> Voters);

    private sealed class Pod
    {
        public ulong Id { get; init; }

        public ulong ClusterId { get; set; }

        public bool HasData { get; set; }

        /// <summary>The length of the list that the process was started with; zero while it is stopped.</summary>
        public int Replicas { get; set; }

        public List<BootstrapAnswer?> Round { get; set; } = [];

        public Answers Previous { get; set; } = [];
    }

    private sealed class World(int seed, Rule rule)
    {
        private readonly Random _random = new(seed);
        private readonly List<Pod> _pods = [];
        private readonly Dictionary<ulong, Cluster> _clusters = [];
        private ulong _lastId;

        /// <summary>True if the faults have left enough for all pods to become voters.</summary>
        public bool Run()
        {
            Grow(3);
            var calm = _random.Next(8, 80);
            for (var step = _random.Next(300); step > 0; step--)
            {
                var index = _random.Next(_pods.Count);
                switch (_random.Next(calm))
                {
                    case 0:
                        _pods[index] = new() { Id = ++_lastId };
                        break;
                    case 1:
                        _pods[index].Replicas = 0;
                        break;
                    case 2 when _random.Next(10) == 0:
                        Grow(5);
                        break;
                    default:
                        for (var burst = _random.Next(1, 5); burst > 0; burst--)
                        {
                            Step(index, isAnswerLost: _random.Next(calm) == 0);
                        }

                        break;
                }
            }

            return Heal();
        }

        private bool Heal()
        {
            _pods.ForEach(Restart);
            var clusters = _pods.Select(pod => pod.ClusterId).Where(id => id != 0).Distinct().ToArray();
            var canHeal = clusters is [] || (clusters is [var only] && HasQuorum(only, static _ => true));
            for (var step = 0; step < 200; step++)
            {
                Step(step % _pods.Count, isAnswerLost: false);
            }

            var isWhole =
                _pods.All(pod => pod.HasData)
                && _clusters[_pods[0].ClusterId].Voters.SetEquals(_pods.Select(pod => pod.Id));
            Assert.True(isWhole || !canHeal, "a pod has not joined");
            return canHeal;
        }

        private void Grow(int count)
        {
            while (_pods.Count < count)
            {
                _pods.Add(new() { Id = ++_lastId });
            }
        }

        private void Restart(Pod pod) => (pod.Replicas, pod.Round, pod.Previous) = (_pods.Count, [], []);

        private void Step(int index, bool isAnswerLost)
        {
            var pod = _pods[index];
            if (pod.Replicas == 0)
            {
                Restart(pod);
            }
            else if (pod.ClusterId != 0)
            {
                if (HasLeader(pod.ClusterId))
                {
                    pod.HasData = true;
                    _clusters[pod.ClusterId].Voters.Add(pod.Id);
                }
            }
            else if (pod.Round.Count is var asked && asked < pod.Replicas - 1)
            {
                pod.Round.Add(isAnswerLost ? null : Ask(pod, _pods[asked < index ? asked : asked + 1]));
            }
            else
            {
                Act(index, pod);
                (pod.Previous, pod.Round) = (pod.Round, []);
            }
        }

        private BootstrapAnswer? Ask(Pod asker, Pod other) =>
            other.Replicas == 0 || (other.ClusterId == 0 && other.Replicas != asker.Replicas)
                ? null
                : new(
                    new(other.Id),
                    other.ClusterId,
                    other.HasData && _clusters[other.ClusterId].Members.ContainsValue(asker.Id)
                );

        private void Act(int index, Pod pod)
        {
            var heard = pod.Round.OfType<BootstrapAnswer>().ToArray();
            switch (rule(index == 0, pod.Round, pod.Previous))
            {
                case BootstrapStep.Found:
                    Assert.False(_pods.Any(other => other.HasData), "a second cluster was founded");
                    var ids = pod.Round.ConvertAll(one => one?.Id.Value ?? 0);
                    ids.Insert(index, pod.Id);
                    (pod.ClusterId, pod.HasData) = (++_lastId, true);
                    _clusters.Add(pod.ClusterId, new(ids.Index().ToDictionary(), [.. ids]));
                    break;
                case BootstrapStep.Start:
                    pod.ClusterId = heard.First(one => one.ListsAsker).ClusterId;
                    break;
                case BootstrapStep.Join when heard.Max(one => one.ClusterId) is var id && HasLeader(id):
                    var (members, voters) = _clusters[id];
                    voters.RemoveWhere(voter => voter != pod.Id && voter == members.GetValueOrDefault(index));
                    members[index] = pod.Id;
                    break;
            }
        }

        private bool HasLeader(ulong cluster) =>
            HasQuorum(cluster, pod => pod.Replicas > 0 && pod.ClusterId == cluster);

        private bool HasQuorum(ulong cluster, Func<Pod, bool> votes)
        {
            var voters = _clusters[cluster].Voters;
            var voting = _pods.FindAll(pod => voters.Contains(pod.Id) && votes(pod));
            return voting.Count > voters.Count / 2 && voting.Any(pod => pod.HasData);
        }
    }
}
