using Concord.Configuration.Releases.Impacts;

namespace Concord.Configuration.Releases.Questions;

/// <summary>The answer of one instance for its cohort.</summary>
/// <param name="Reason">As the instance has written it, so it may quote secrets.</param>
internal sealed record Verdict(CountedInstance Instance, bool Accepts, string Reason);

/// <summary>
/// Asks the instances of each cohort one after the other, until one answers. It is a state machine without a clock.
/// </summary>
internal sealed class Inquiry(QuestionPlan plan, IEnumerable<Cohort> cohorts, TimeSpan timeLimit)
{
    /// <summary>A cohort with more silent instances is probably silent as a whole.</summary>
    private const int SilentMax = 3;

    /// <summary>The same for instances that decline. Each question sends the change to all members again.</summary>
    public const int AskedMax = 8;

    private readonly List<Progress> _open = [.. cohorts.Select(static one => new Progress(one))];
    private readonly Dictionary<string, (Progress Progress, CountedInstance Instance)> _asked = [];

    /// <summary>After this time, another instance is asked too, so that a frozen one hides no rejection.</summary>
    private TimeSpan Patience => 0.3 * timeLimit;

    /// <summary>By the topics of their cohorts.</summary>
    public Dictionary<string, Verdict> Verdicts { get; } = [];

    /// <summary>True if each cohort has answered, or has nobody left who could.</summary>
    public bool IsComplete => _open.TrueForAll(static one => one is { Waiting: 0, HasNext: false });

    /// <summary>The topics of the cohorts in which an instance was asked, and nobody has answered.</summary>
    public IEnumerable<string> Silent =>
        _open.Where(static one => one.Waiting > 0).Select(static one => one.Cohort.Topic);

    /// <summary>Returns the questions to send now.</summary>
    public List<NoticeQuestion> Advance(TimeSpan now)
    {
        List<NoticeQuestion> due = [];
        foreach (var one in _open)
        {
            if (one.HasNext && (one.Waiting == 0 || (one.Waiting < SilentMax && now - one.AskedAt >= Patience)))
            {
                var instance = one.Candidates[one.Asked++];
                var question = plan.QuestionFor(one.Cohort, instance);
                if (_asked.TryAdd(question.Id, (one, instance)))
                {
                    (one.AskedAt, one.Waiting) = (now, one.Waiting + 1);
                    due.Add(question);
                }
            }
        }

        return due;
    }

    /// <summary>Ignores the answers to other inquiries.</summary>
    public void Take(AnswerNotice answer)
    {
        if (_asked.Remove(answer.Id, out var asked))
        {
            asked.Progress.Waiting--;
            if (answer.Accepted is { } accepts && _open.Remove(asked.Progress))
            {
                Verdicts[asked.Progress.Cohort.Topic] = new(asked.Instance, accepts, answer.Reason);
            }
        }
    }

    private sealed class Progress(Cohort cohort)
    {
        public Cohort Cohort => cohort;

        /// <summary>
        /// An instance that rejects its present settings comes last, because its first fault may hide a new one.
        /// Canaries come after it, because they decline. The order is stable, so that equal previews ask the same one.
        /// </summary>
        public List<CountedInstance> Candidates { get; } =
        [
            .. cohort
                .Instances.OrderBy(static one => one.View.Staged != 0)
                .ThenBy(static one => one.Respondent!.Rejection is not null)
                .ThenBy(static one => one.Respondent!.Id, StringComparer.Ordinal)
                .Take(AskedMax),
        ];

        public int Asked { get; set; }

        /// <summary>The asked instances that have neither answered nor declined.</summary>
        public int Waiting { get; set; }

        public TimeSpan AskedAt { get; set; }

        public bool HasNext => Asked < Candidates.Count;
    }
}
