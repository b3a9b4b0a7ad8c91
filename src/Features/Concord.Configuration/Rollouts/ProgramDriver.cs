using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Configuration.Delivery;
using Concord.Configuration.Storage;
using Concord.Store;
using ProgramRestarts = Concord.Protocol.V1.ProgramRestarts;
using RestartMode = Concord.Protocol.V1.WatchConfigRequest.Types.RestartMode;

namespace Concord.Configuration.Rollouts;

/// <summary>
/// Runs the <see cref="ProgramPacer"/> while this member leads. A follower calls the leader for as long as one of its
/// programs is queued. Otherwise the members exchange nothing.
/// </summary>
public sealed class ProgramDriver(
    IStore node,
    ConfigStore store,
    ConfigHub hub,
    ICluster cluster,
    ILogger<ProgramDriver> logger
) : BackgroundService
{
    private const string QuestionPrefix = "programs:";

    /// <summary>A question has at most 64 KiB, and JSON may write a character as six.</summary>
    private const int QuestionCharacters = 10_000;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>A frozen member must not stop the restarts at the others.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(1);

    /// <summary>How often queued programs hear that the leader knows of them. They wait five times as long.</summary>
    private static readonly TimeSpan ConfirmEvery = TimeSpan.FromSeconds(3);

    private readonly RolloutLog _log = new(logger);
    private (long Term, ProgramPacer Pacer)? _leadership;
    private long _confirmedAt;
    private bool _isCalled;

    public static bool Answers(string question) => question.StartsWith(QuestionPrefix, StringComparison.Ordinal);

    /// <summary>Answers another member.</summary>
    public ReadOnlyMemory<byte> Answer(string question)
    {
        try
        {
            var asked = JsonSerializer.Deserialize(
                question.AsSpan(QuestionPrefix.Length),
                ProgramJson.Default.ProgramQuestion
            )!;
            switch (asked.Kind)
            {
                case ProgramQuestionKind.List:
                    return JsonSerializer.SerializeToUtf8Bytes(List(), ProgramJson.Default.ListPacedProgram);
                case ProgramQuestionKind.Permit:
                    Deliver(asked);
                    break;
                case ProgramQuestionKind.Call when node.Status.Leads:
                    Volatile.Write(ref _isCalled, true);
                    hub.Keys.Queued.Tell();
                    break;
                default:
                    break;
            }
        }
        catch (Exception reason)
        {
            _log.PacingFailed(reason);
        }

        return default;
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        store.Follower(store.Time, _log.PacingFailed).RepeatAsync(RoundAsync, stoppingToken);

    private async Task RoundAsync(CancellationToken stopping)
    {
        var (woken, status) = (hub.Keys.Queued.Next(), node.Status);
        var isWanted = Interlocked.Exchange(ref _isCalled, false) || Paced().Any(IsQueued);
        _leadership = status.Leads && _leadership?.Term == status.Term ? _leadership : null;
        if (!isWanted && _leadership is not { Pacer.IsIdle: false })
        {
            await woken.WaitAsync(stopping);
            return;
        }

        await (
            status.Leads
                ? LeadAsync((_leadership ??= (status.Term, new())).Pacer, status.Term)
                : AskAsync(new(ProgramQuestionKind.Call))
        );
        await Task.Delay(Interval, store.Time, stopping);
    }

    private async Task LeadAsync(ProgramPacer pacer, long term)
    {
        var answers = await AskAsync(new(ProgramQuestionKind.List));
        var programs = List();
        foreach (var answer in answers.Where(static one => !one.IsEmpty))
        {
            programs.AddRange(JsonSerializer.Deserialize(answer.Span, ProgramJson.Default.ListPacedProgram)!);
        }

        var now = store.Time.GetTimestamp();
        var nowMs = (long)store.Time.GetElapsedTime(0, now).TotalMilliseconds;
        var characters = 0;
        List<string> holders =
        [
            .. pacer
                .Next(programs, answers.TrueForAll(static one => !one.IsEmpty), nowMs)
                .Select(NameOf)
                .TakeWhile(name => (characters += name.Length) < QuestionCharacters),
        ];
        var confirms = store.Time.GetElapsedTime(_confirmedAt, now) >= ConfirmEvery;
        if (holders.Count > 0 || confirms)
        {
            _confirmedAt = confirms ? now : _confirmedAt;
            var permits = new ProgramQuestion(ProgramQuestionKind.Permit, term, holders, confirms);
            Deliver(permits);
            await AskAsync(permits);
        }
    }

    /// <summary>A leader that does not know of its successor yet is ignored.</summary>
    private void Deliver(ProgramQuestion permits)
    {
        if (permits.Term < node.Status.Term)
        {
            return;
        }

        HashSet<string> holders = [.. permits.Holders ?? []];
        var (restart, queued) = (new WatchEvent.Restart(), new WatchEvent.Queued());
        foreach (var one in Paced().Where(IsQueued))
        {
            var mayRestart = holders.Contains(NameOf(Describe(one)));
            if (mayRestart || permits.Confirms)
            {
                one.TellOfRestart(mayRestart ? restart : queued);
                hub.Signal(one.Connection);
            }
        }
    }

    /// <returns>An answer for each other member. That of a silent one is empty.</returns>
    private async Task<List<ReadOnlyMemory<byte>>> AskAsync(ProgramQuestion question)
    {
        using var timeLimit = new CancellationTokenSource(TimeLimit);
        var answers = await cluster.AskOthersAsync(
            QuestionPrefix + JsonSerializer.Serialize(question, ProgramJson.Default.ProgramQuestion),
            timeLimit.Token
        );
        return [.. answers.Select(static one => one.Told.GetValueOrDefault())];
    }

    private IEnumerable<ViewSubscription> Paced() =>
        hub.Find(null, null)
            .Where(static one => one is { Instance.ProgramRestarts: ProgramRestarts.Paced, IsRefused: false });

    private List<PacedProgram> List() => [.. Paced().Select(Describe)];

    private static bool IsQueued(ViewSubscription one) => one.RestartMode == RestartMode.Queued;

    /// <summary>A program reports only after its first start.</summary>
    private static PacedProgram Describe(ViewSubscription one) =>
        new(
            $"{one.Key.Application}/{one.Group.View.Selection.Environment}",
            one.Instance.Id,
            one switch
            {
                { Report: null } or { RestartMode: RestartMode.Stopping } => ProgramState.Down,
                { RestartMode: RestartMode.Queued } => ProgramState.Queued,
                _ => ProgramState.Ready,
            }
        );

    private static string NameOf(PacedProgram one) => $"{one.Environment}/{one.Id}";
}

internal enum ProgramQuestionKind
{
    /// <summary>From a follower: one of its programs is queued.</summary>
    Call = 1,
    List = 2,
    Permit = 3,
}

/// <param name="Term">That of the leader.</param>
/// <param name="Holders">The programs that may restart, as APP/ENV/ID.</param>
/// <param name="Confirms">The other queued programs are told to go on waiting.</param>
internal sealed record ProgramQuestion(
    ProgramQuestionKind Kind,
    long Term = 0,
    IReadOnlyList<string>? Holders = null,
    bool Confirms = false
);

[JsonSerializable(typeof(ProgramQuestion))]
[JsonSerializable(typeof(List<PacedProgram>))]
internal sealed partial class ProgramJson : JsonSerializerContext;
