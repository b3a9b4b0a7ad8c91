using Concord.Configuration.Model;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Releases.Questions;

/// <summary>What the instances have said about a change, as far as the caller may see it.</summary>
internal sealed class Answers
{
    private readonly Dictionary<Scope, bool> _isListed = [];
    private readonly QuestionPlan _plan;
    private readonly IReadOnlyDictionary<string, Verdict> _verdicts;
    private readonly IReadOnlySet<string> _silent;
    private readonly List<CountedInstance> _accepted = [];
    private readonly List<CountedInstance> _rejected = [];
    private readonly List<CountedInstance> _alreadyRejecting = [];
    private readonly List<Rejection> _rejections = [];

    /// <param name="verdicts">By the topics of their cohorts.</param>
    /// <param name="silent">The topics of the cohorts that were asked in vain.</param>
    public Answers(QuestionPlan plan, IReadOnlyDictionary<string, Verdict> verdicts, IReadOnlySet<string> silent)
    {
        (_plan, _verdicts, _silent) = (plan, verdicts, silent);
        foreach (
            var cohort in plan
                .Cohorts.OrderBy(static one => !one.IsVisible)
                .ThenBy(static one => one.View.Text, StringComparer.Ordinal)
        )
        {
            if (verdicts.GetValueOrDefault(cohort.Topic) is { } verdict)
            {
                Add(cohort, verdict);
            }
        }
    }

    private bool IsHarm => _rejected.Count > 0 && !_plan.IsRollout;

    private bool IsUnconfirmed => IsHarm && !Context.Request.Confirmed.Has(Harms.Rejected);

    private ChangeContext Context => _plan.Context;

    public ChangeImpact AddTo(ChangeImpact impact) => AddTo(impact, _plan);

    /// <summary>For the answers of a sample. It counts all instances that were not asked, under a permit.</summary>
    public ChangeImpact AddToWhole(ChangeImpact impact) => AddTo(impact, _plan.Whole());

    private ChangeImpact AddTo(ChangeImpact impact, QuestionPlan counted)
    {
        var isSilent = counted
            .Cohorts.Where(one => !_verdicts.ContainsKey(one.Topic))
            .ToLookup(one => _silent.Contains(one.Topic), static one => one.Instances);
        List<CountedInstance> silent = [.. isSilent[true].SelectMany(static same => same)];
        List<CountedInstance> unable = [.. counted.Unable, .. isSilent[false].SelectMany(static same => same)];
        var (accepted, rejected, rejecting) = (TallyOf(_accepted), TallyOf(_rejected), TallyOf(_alreadyRejecting));
        return impact with
        {
            Accepted = accepted,
            Rejected = rejected,
            Rejections = _rejections,
            AlreadyRejecting = rejecting,
            NotAsked = TallyOf([.. unable, .. silent, .. counted.Withheld]),
            Unconfirmed = IsUnconfirmed ? [.. impact.Unconfirmed, Harms.Rejected] : impact.Unconfirmed,
            Lines =
            [
                .. impact.Lines,
                .. AnswerText.OfRejections(_rejections, _rejected.Count, _plan.IsRollout),
                .. AnswerText.OfOthers(accepted, rejecting),
                .. AnswerText.OfNotAsked(TallyOf(silent), TallyOf(unable), TallyOf(counted.Withheld)),
            ],
        };
    }

    /// <summary>Lets the release go on if nobody rejects it, or if the request has confirmed that.</summary>
    /// <exception cref="ConfigException">Neither is the case.</exception>
    public void RequireConsent()
    {
        if (IsUnconfirmed)
        {
            var message = AnswerText.Refusal(_rejections, _rejected.Count);
            var remedy = Context.Change.Kind == ChangeKind.Publish ? "Correct the settings." : "";
            var error = Confirmations.Lacking([Harms.Rejected], message, remedy);
            throw new ConfigException(error with { Plan = Context.Change.Fingerprint() });
        }

        if (IsHarm)
        {
            Context.Audit = Context.Audit with { Detail = $"{Context.Audit.Detail}; confirmed: {Harms.Rejected}" };
        }
    }

    private void Add(Cohort cohort, Verdict verdict)
    {
        var (instance, reason) = (verdict.Instance, new Lazy<string>(() => WithoutSecrets(cohort, verdict)));
        if (verdict.Accepts)
        {
            _accepted.Add(instance);
        }
        else if (instance.Respondent!.Rejection is { } present && IsPartOf(reason.Value, present))
        {
            _alreadyRejecting.Add(instance);
        }
        else
        {
            _rejected.Add(instance);
            if (_rejections.Count < Tally.NamesMax)
            {
                var shown = cohort.IsVisible ? reason.Value.ReplaceLineEndings(" ").Trim() : "";
                var scope = $"{cohort.View.Application}/{cohort.View.Environment}";
                _rejections.Add(MayList(instance) ? new(scope, instance.Id, shown) : new("", "", ""));
            }
        }
    }

    /// <summary>
    /// True if the present reason has all words of the new one, in their order. So a change that mends one of several
    /// faults is not refused for the others.
    /// </summary>
    private static bool IsPartOf(string reason, string present)
    {
        using var known = WordsOf(present).GetEnumerator();
        return present != Rejection.HiddenReason && WordsOf(reason).All(Follows);

        bool Follows(string word)
        {
            while (known.MoveNext())
            {
                if (known.Current == word)
                {
                    return true;
                }
            }

            return false;
        }

        static IEnumerable<string> WordsOf(string text) =>
            text.Split([' ', '\r', '\n', ';', ','], StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>A validator may quote the new settings, the present ones, and those that it still uses.</summary>
    private string WithoutSecrets(Cohort cohort, Verdict verdict)
    {
        var (key, before, after) = (cohort.View, Context.Before, Context.After);
        var applied = new ViewKey(
            key.Application,
            key.Environment,
            key.Names,
            verdict.Instance.View.Labels,
            verdict.Instance.Respondent!.AppliedRelease
        );
        try
        {
            before.Checkpoint();
            var scopes = ViewLayers.Of(after, key).Scopes.Concat(ViewLayers.Of(before, key).Scopes);
            if (!ViewSecrets.MayBeIn(before, scopes))
            {
                return verdict.Reason;
            }

            ResolvedView[] views =
            [
                Context.ViewAfter(key),
                ResolvedView.Of(before, key),
                ResolvedView.Of(before, applied),
            ];
            return SecretRedaction.Of(verdict.Reason, views.SelectMany(view => view.Revealed(before).Secrets));
        }
        catch (ConfigException)
        {
            // The applied release is pruned, or this member lacks the master key.
            return Rejection.HiddenReason;
        }
    }

    private Tally TallyOf(List<CountedInstance> instances) => Tally.Of(instances.Select(one => (one.Id, MayList(one))));

    private bool MayList(CountedInstance instance) =>
        _isListed.TryGetValue(instance.View.Scope, out var known)
            ? known
            : _isListed[instance.View.Scope] = Context.Before.Rights.MayReadSome(
                instance.View.Application,
                instance.View.Environment
            );
}
