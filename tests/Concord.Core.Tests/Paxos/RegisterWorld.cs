using System.Text;
using Concord.Paxos;

namespace Concord.Tests.Paxos;

/// <summary>
/// Simulates one register with several proposers from a seed. Messages are lost, repeated and reordered. Proposers give
/// up, crash and return with a new id. Each change appends its own character. So of two acknowledged values, one must
/// be the beginning of the other.
/// </summary>
internal sealed class RegisterWorld
{
    private const int Proposers = 3;

    private readonly Random _random;
    private readonly Quorums _quorums;
    private readonly bool _keepsOwn;
    private readonly AcceptorState[] _acceptors;
    private readonly Runner[] _proposers = new Runner[Proposers];
    private readonly List<(
        int Proposer,
        ulong Run,
        int Acceptor,
        ProposerRequest? Request,
        AcceptorAnswer? Answer
    )> _messages = [];
    private ulong _runs;
    private int _signs;

    public RegisterWorld(int seed, int acceptors, Quorums? quorums = null, bool keepsOwn = false)
    {
        _random = new(seed);
        _quorums = quorums ?? Quorums.Of(acceptors);
        _keepsOwn = keepsOwn;
        _acceptors = new AcceptorState[acceptors];
        for (var i = 0; i < Proposers; i++)
        {
            _proposers[i] = NewRun();
        }
    }

    /// <summary>The longest acknowledged value.</summary>
    public string Acknowledged { get; private set; } = "";

    public int Changes { get; private set; }

    /// <summary>The first fault, or null.</summary>
    public string? Fault { get; private set; }

    public void Run(int steps)
    {
        for (var step = 0; step < steps && Fault is null; step++)
        {
            if (_messages.Count == 0 || _random.Next(8) == 0)
            {
                Act(_random.Next(Proposers));
            }
            else
            {
                Deliver(_random.Next(_messages.Count));
            }
        }
    }

    private Runner NewRun() => new(++_runs, new(_runs, _quorums) { KeepsOwnAfterLoss = _keepsOwn });

    private void Act(int at)
    {
        var runner = _proposers[at];
        if (_random.Next(30) == 0)
        {
            _proposers[at] = NewRun();
        }
        else if (runner.Known is null)
        {
            runner.Known = Acknowledged;
            var sign = _random.Next(3) == 0 ? "" : ((char)('\u0100' + _signs++)).ToString();
            Send(
                at,
                runner.Proposer.Begin(present =>
                    sign.Length == 0 ? null : (byte[])[.. present.Data.Span, .. Encoding.Unicode.GetBytes(sign)]
                )
            );
        }
        else if (_random.Next(4) == 0)
        {
            runner.Proposer.GiveUp();
            runner.Known = null;
        }
    }

    private void Send(int from, ProposerRequest request)
    {
        for (var acceptor = 0; acceptor < _acceptors.Length; acceptor++)
        {
            _messages.Add((from, _proposers[from].Run, acceptor, request, null));
        }
    }

    private void Deliver(int at)
    {
        var message = _messages[at];
        if (_random.Next(10) != 0)
        {
            // All other messages arrive a second time.
            _messages[at] = _messages[^1];
            _messages.RemoveAt(_messages.Count - 1);
        }

        if (_random.Next(12) == 0)
        {
            return;
        }

        if (message.Request is { } request)
        {
            (_acceptors[message.Acceptor], var answer) = Acceptor.Answer(_acceptors[message.Acceptor], request);
            _messages.Add(message with { Request = null, Answer = answer });
        }
        else if (_proposers[message.Proposer] is var runner && runner.Run == message.Run)
        {
            var (next, result) = runner.Proposer.Receive(message.Acceptor, message.Answer!);
            if (next is not null)
            {
                Send(message.Proposer, next);
            }

            if (result is { } ended)
            {
                End(runner, ended);
            }
        }
    }

    private void End(Runner runner, ChangeResult result)
    {
        if (result.Outcome == ChangeOutcome.Done)
        {
            Changes++;
            var text = Encoding.Unicode.GetString(result.Value.Data.Span);
            if (!text.StartsWith(runner.Known!, StringComparison.Ordinal))
            {
                Fault = "a value does not hold what was acknowledged before its change began";
            }
            else if (
                !text.StartsWith(Acknowledged, StringComparison.Ordinal)
                && !Acknowledged.StartsWith(text, StringComparison.Ordinal)
            )
            {
                Fault = "two values were acknowledged of which neither begins with the other";
            }

            Acknowledged = text.Length > Acknowledged.Length ? text : Acknowledged;
        }

        runner.Known = null;
    }

    /// <param name="Run">The id of the proposer.</param>
    private sealed record Runner(ulong Run, Proposer Proposer)
    {
        /// <summary>The acknowledged value when the present change began. Null if there is no change.</summary>
        public string? Known { get; set; }
    }
}
