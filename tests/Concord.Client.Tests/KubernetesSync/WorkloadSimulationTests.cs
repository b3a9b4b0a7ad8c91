using Concord.Cli.Kubernetes;

namespace Concord.Tests.KubernetesSync;

/// <summary>The controller and the plan against a model of one Deployment, its team and Concord.</summary>
public sealed class WorkloadSimulationTests
{
    [Fact]
    public void Applies_undos_and_retries_never_bring_back_a_withdrawn_release()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            new Simulation(seed).Run();
        }
    }

    private sealed record Revision(SecretReference Referenced, string Image, string RestartedAt);

    private sealed class Simulation(int seed)
    {
        private const string Fixed = "fixed";

        private readonly Random _random = new(seed);
        private readonly Dictionary<string, string> _keys = new() { ["v1"] = "A B" };
        private readonly Dictionary<string, StoredSecret> _secrets = [];
        private readonly HashSet<string> _failing = [];
        private readonly HashSet<string> _worked = [];
        private readonly List<(Revision Template, SyncState State)> _history = [];
        private readonly List<(Revision Template, string Values)> _pods = [];
        private WorkloadController _controller = new(TimeSpan.FromSeconds(2));
        private Revision _template = new(SecretReference.None, "image", "");
        private SyncState _state = new();
        private Candidate _stable = new(new("v1"), 1);
        private Candidate? _staged;
        private long _retry;
        private int _second;

        private Candidate Offered => (_staged ?? _stable) with { Retry = _retry };

        public void Run()
        {
            Pass(10);
            Check(_history.Count == 0 && _state.IsApplied, "the first pod needs no second revision");
            for (var round = 0; round < 40; round++)
            {
                Disturb();
                Pass(_random.Next(2, 9));
            }

            _staged = null;
            _failing.Clear();
            _retry++;
            var image = _template.Image;
            Pass(20);
            Check(_template.Image == image, "the sync keeps the image");
            Check(_state.IsApplied && _pods.Single().Values == _stable.Reference.Secret, "a retry ends a rejection");
            Check(_secrets[Fixed].Source == _stable.Reference.Secret, "the fixed Secret follows");
            Check(_secrets[Fixed].KeyList == _keys[_stable.Reference.Secret], "the fixed Secret is whole again");
            Check(_state.Withdrawn is null, "withdrawn Secrets are deleted");
        }

        private void Disturb()
        {
            switch (_random.Next(10))
            {
                case 0:
                    (_stable, _staged) = (Publish(), null);
                    break;
                case 1 or 2:
                    _staged = Publish() with { IsStaged = true };
                    break;
                case 3:
                    _staged = null;
                    break;
                case 4:
                    // An apply on the client with an empty 'env' removes the release references.
                    var referenced = _random.Next(2) == 0 ? _template.Referenced : SecretReference.None;
                    Change(_template with { Image = $"image-{_second}", Referenced = referenced });
                    break;
                case 5 when _history.Count > 0:
                    Undo();
                    break;
                case 6:
                    Change(_template with { RestartedAt = $"{_second}" });
                    break;
                case 7:
                    _retry++;
                    break;
                case 8:
                    _controller = new(TimeSpan.FromSeconds(2));
                    break;
                default:
                    (_stable, _staged) = (_staged is null ? _stable : _staged with { IsStaged = false }, null);
                    break;
            }
        }

        private Candidate Publish()
        {
            var name = $"v{_keys.Count + 1}";
            _keys[name] = "A" + (_random.Next(2) == 0 ? " B" : "") + (_random.Next(2) == 0 ? " C" : "");
            if (_random.Next(3) == 0)
            {
                _failing.Add(name);
            }

            return new(new(name), _keys.Count);
        }

        private void Undo()
        {
            var (template, state) = _history[_random.Next(_history.Count)];
            var before = _state;
            Change(template);
            _state = state;
            Sync();
            Check(before.Rejection is null || _state.Rejection is not null, "an undo keeps a rejection");
        }

        private void Change(Revision template)
        {
            _history.Add((_template, _state));
            _template = template;
        }

        private void Pass(int seconds)
        {
            for (var i = 0; i < seconds; i++, _second++)
            {
                Roll();
                Sync();
            }
        }

        /// <summary>Kubernetes starts a pod when its Secrets exist, and stops the others when it is ready.</summary>
        private void Roll()
        {
            _pods.RemoveAll(pod => pod.Template != _template && _failing.Contains(pod.Values));
            if (_pods.Find(pod => pod.Template == _template).Values is { } values)
            {
                _pods.RemoveAll(pod => pod.Template != _template && !_failing.Contains(values));
            }
            else if (_secrets.TryGetValue(Fixed, out var stored))
            {
                var source = _template.Referenced == SecretReference.None ? stored.Source : _template.Referenced.Secret;
                if (_template.Referenced == SecretReference.None || _secrets.ContainsKey(source))
                {
                    _pods.Add((_template, source));
                }
            }
        }

        private void Sync()
        {
            var workload = new Workload(WorkloadKind.Deployment, "web", "uid", "")
            {
                Options = new(new("web", "prod"), null, false, "", [], [], TimeSpan.FromSeconds(60), Fixed),
                State = _state,
                Template = new("", _template.Referenced, ""),
                NamesSecret = true,
                Images = _template.Image,
                RestartedAt = _template.RestartedAt,
                Replicas = 1,
                Rolls = true,
                IsRolledOut = _pods is [var only] && only.Template == _template && !_failing.Contains(only.Values),
            };
            var throughFixedSecret =
                _template.Referenced == SecretReference.None ? SecretPlan.ThroughFixedSecret(workload, _secrets) : null;
            workload = workload with { Reference = throughFixedSecret ?? _template.Referenced };
            var pods = _pods.ConvertAll(one =>
            {
                var fails = _failing.Contains(one.Values);
                return new Pod("p", "", "", one.Template.Referenced.Secret, !fails, fails, "");
            });
            var bySecret = pods.ToLookup(pod => pod.Secret == "" ? throughFixedSecret?.Secret ?? "" : pod.Secret);
            var state = _controller.Next(
                workload,
                Offered,
                bySecret,
                _secrets.ContainsKey,
                TimeSpan.FromSeconds(_second)
            );
            _secrets.TryAdd(state.Target!.Secret, new("", _keys[state.Target.Secret]));
            var plan = SecretPlan.Of(workload, state, pods, _secrets, ownsSecret: true);
            if (_staged is null && _pods.Exists(pod => pod.Values == _stable.Reference.Secret))
            {
                _worked.UnionWith(new[] { _stable.Reference.Secret }.Except(_failing));
            }

            if (plan.Fixed is { } content)
            {
                var isFirst = content.Source.Secret == "v1";
                Check(isFirst || _worked.Contains(content.Source.Secret), "the fixed Secret has proven settings");
                _secrets[Fixed] = new("", content.KeyList, "", "uid", content.Source.Secret);
            }

            if (plan.References is { } references)
            {
                var keys = _keys[(references == SecretReference.None ? state.Target : references).Secret].Split(' ');
                Check(!_secrets[Fixed].Keys().Except(keys).Any(), "a removed key is gone");
                Check(
                    references == Offered.Reference || references == state.Good || references.Secret == "",
                    "no other release is referenced"
                );
                Change(_template with { Referenced = references });
            }

            _state = SyncState.Parse(state.ToJson());
            _controller.Remember(_state);
            foreach (var name in WorkloadHistory.Deletable(workload, _state, pods))
            {
                _secrets.Remove(name);
            }

            Check(
                _state.Target != _state.Good
                    || _state
                        .WithdrawnSecrets()
                        .All(name => name == _stable.Reference.Secret || !_secrets.ContainsKey(name)),
                "an aborted release loses its Secret at once"
            );
            Check(
                _secrets.Keys.All(name =>
                    name is Fixed or "v1"
                    || name == Offered.Reference.Secret
                    || _worked.Contains(name)
                    || _state.WithdrawnSecrets().Contains(name)
                ),
                "no Secret of a withdrawn release is forgotten"
            );
        }

        private void Check(bool holds, string rule) =>
            Assert.True(holds, $"Seed {seed}, second {_second}: {rule}. {_template} {_state}");
    }
}
