using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;

namespace Concord.Tests.Node;

/// <summary>
/// Runs callers at all members of a cluster that loses certain kinds of messages. Answers arrive without the entries,
/// and heartbeats without both. The callers handle results in the same way as the server. Each command puts its own
/// key, so the version of the key shows how often the command was applied.
/// </summary>
public sealed class CallerFaultTests
{
    private static readonly int Seeds = Tier.IsLong ? 3_000 : 100;

    [Fact]
    public void No_command_is_applied_twice_and_nobody_waits_for_ever()
    {
        for (var seed = 1; seed <= Seeds; seed++)
        {
            try
            {
                new Run(seed).ToEnd();
            }
            catch (Exception error)
            {
                throw new InvalidOperationException($"seed {seed}: {error.Message}", error);
            }
        }
    }

    private sealed class Run
    {
        private const int Steps = 400;
        private static readonly ulong[] Ids = [1, 2, 3];
        private static readonly Type[] Kinds = typeof(RaftMessage).GetNestedTypes();

        private readonly Random _random;
        private readonly NodeGroup _group;
        private readonly Dictionary<RequestToken, Call> _waiting = [];
        private readonly List<(ulong At, RequestToken[] Tokens, LogIndex First, Term Term)> _words = [];
        private readonly List<Call> _calls = [];
        private readonly HashSet<(ulong From, ulong To, Type Kind)> _lost = [];

        public Run(int seed)
        {
            _random = new(seed);
            _group = new(Ids)
            {
                Loses = message => _lost.Contains((message.From.Value, message.To.Value, message.GetType())),
            };
        }

        public void ToEnd()
        {
            for (var step = 0; step < Steps; step++)
            {
                Step();
                TakeAnswers();
            }

            _lost.Clear();
            for (var ticks = 0; ticks < 100; ticks++)
            {
                while (_words.Count > 0)
                {
                    GiveWord(0);
                }

                _group.TickAll();
                TakeAnswers();
            }

            var leader = Ids.Single(id => _group[id].IsLeading);
            Assert.Empty(_waiting);
            foreach (var call in _calls)
            {
                var applied = _group[leader].View.Get(call.Key)?.Version ?? 0;
                Assert.True(
                    applied <= 1 && (call.Outcome != RequestOutcome.Done || applied == 1),
                    $"{System.Text.Encoding.UTF8.GetString(call.Key)} was "
                        + $"answered {call.Outcome} and applied {applied} times"
                );
            }
        }

        private void Step()
        {
            switch (_random.Next(20))
            {
                case < 5:
                    _group.TickAll(_random.Next(1, 4));
                    break;
                case < 8:
                    ForgetLeader();
                    break;
                case < 12:
                    Begin(Any(Ids), [.. Enumerable.Range(0, _random.Next(1, 4)).Select(_ => NewCall())]);
                    break;
                case < 14 when _words.Count > 0:
                    GiveWord(_random.Next(_words.Count));
                    break;
                case < 18:
                    Lose(Any(Ids));
                    break;
                case 18:
                    _lost.Clear();
                    break;
                case 19 when _random.Next(4) == 0:
                    Restart(Any(Ids));
                    break;
            }

            _group.Settle();
        }

        /// <summary>
        /// Makes all members forget the leader, as if its process had ended. A new leader, or the same one, is elected
        /// soon.
        /// </summary>
        private void ForgetLeader()
        {
            var leader = _group[Any(Ids)].Leader;
            foreach (var id in Ids.Where(id => id != leader.Value && !leader.IsNone))
            {
                _group[id].ReportConnectionRefused(leader);
            }

            _group.TickAll(4);
        }

        /// <summary>
        /// Changes the faults of a member: its messages are lost, messages to it are lost, or only its entries are
        /// lost, or it has no fault.
        /// </summary>
        private void Lose(ulong one)
        {
            var how = _random.Next(4);
            _lost.RemoveWhere(lost => lost.From == one || lost.To == one);
            foreach (
                var kind in how == 0 ? []
                : how == 1 ? [typeof(RaftMessage.AppendEntries)]
                : Kinds
            )
            {
                foreach (var other in Ids)
                {
                    _lost.Add((one, other, kind));
                    if (how == 3)
                    {
                        _lost.Add((other, one, kind));
                    }
                }
            }
        }

        private void Restart(ulong id)
        {
            foreach (var token in _waiting.Where(pair => pair.Value.At == id).Select(pair => pair.Key).ToArray())
            {
                Answer(token, RequestOutcome.Unknown);
            }

            _group.Restart(id);
        }

        private Call NewCall()
        {
            var call = new Call(System.Text.Encoding.UTF8.GetBytes($"k{_calls.Count}"));
            _calls.Add(call);
            return call;
        }

        /// <summary>Starts calls at the leader, or at another member, which forwards them together.</summary>
        private void Begin(ulong at, Call[] calls)
        {
            var commands = calls
                .Select(call =>
                    (ReadOnlyMemory<byte>)NodeDriver.Encode(new WriteCommand(new PutOperation(call.Key, default)))
                )
                .ToArray();
            var tokens = calls
                .Select(call =>
                {
                    var token = _group.NextToken();
                    _waiting.Add(token, call);
                    call.At = at;
                    return token;
                })
                .ToArray();
            if (_group[at].Role == RaftRole.Leader || _group[at].Leader.IsNone)
            {
                for (var i = 0; i < calls.Length; i++)
                {
                    _group[at].Propose(tokens[i], commands[i]);
                }

                return;
            }

            var (outcome, first, term) = _group[_group[at].Leader.Value].ProposeFor(commands);
            if (outcome == RequestOutcome.Done && _random.Next(8) > 0)
            {
                _words.Add((at, tokens, first, term));
                if (_random.Next(2) == 0)
                {
                    GiveWord(_words.Count - 1);
                }

                return;
            }

            // The command was refused, or the answer is lost.
            Array.ForEach(tokens, token =>
                Answer(token, outcome == RequestOutcome.Done ? RequestOutcome.Unknown : outcome)
            );
        }

        private void GiveWord(int which)
        {
            var (at, tokens, first, term) = _words[which];
            _words.RemoveAt(which);
            for (var i = 0; i < tokens.Length; i++)
            {
                if (_waiting.ContainsKey(tokens[i]))
                {
                    _group[at].Await(tokens[i], first + i, term);
                }
            }
        }

        private void TakeAnswers()
        {
            foreach (var id in Ids)
            {
                CommandAnswer[] answers = [.. _group.MemberOf(id).Commands];
                _group.MemberOf(id).Commands.Clear();
                foreach (var answer in answers)
                {
                    Answer(answer.Token, answer.Outcome);
                }
            }
        }

        private void Answer(RequestToken token, RequestOutcome outcome)
        {
            if (!_waiting.Remove(token, out var call))
            {
                return;
            }

            call.Outcome = outcome;
            if (outcome is RequestOutcome.NotLeader or RequestOutcome.Superseded && call.Tries++ < 20)
            {
                Begin(Any(Ids), [call]);
            }
        }

        private T Any<T>(T[] all) => all[_random.Next(all.Length)];
    }

    private sealed class Call(byte[] key)
    {
        public byte[] Key { get; } = key;

        public ulong At { get; set; }

        public int Tries { get; set; }

        public RequestOutcome Outcome { get; set; }
    }
}
