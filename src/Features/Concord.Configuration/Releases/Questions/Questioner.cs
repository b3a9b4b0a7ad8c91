using System.Threading.Channels;
using Concord.Admission;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Store;

namespace Concord.Configuration.Releases.Questions;

/// <summary>
/// Asks running instances on behalf of one request. It keeps their answers, so a release that is planned again after a
/// conflict asks only about the views that have changed since.
/// </summary>
internal sealed class Questioner(IQuestionExchange exchange, ConfigStore store)
{
    /// <summary>How often it looks for instances that have taken too long.</summary>
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<string, Verdict> _verdicts = [];
    private readonly HashSet<string> _asked = [];
    private readonly HashSet<string> _silent = [];

    /// <summary>Null if somebody has yet to be asked. The caller holds a permit.</summary>
    public Answers? Known(QuestionPlan plan) =>
        plan.Cohorts.TrueForAll(one => _asked.Contains(one.Topic)) ? new(plan, _verdicts, _silent) : null;

    /// <summary>The caller holds no permit while the instances answer.</summary>
    /// <exception cref="ConfigException">The leader has changed, which may be why an instance was silent.</exception>
    public async Task<Answers> AskAsync(QuestionPlan plan, CancellationToken cancellation)
    {
        var cohorts = plan.Cohorts.FindAll(one => !_asked.Contains(one.Topic));
        _asked.UnionWith(cohorts.Select(static one => one.Topic));

        // A member of the previous release would refuse a poll that has an answer.
        if (cohorts.Count > 0 && store.Has(Feature.Questions))
        {
            store.Context?.ReleasePermit();
            var (inquiry, term) = (new Inquiry(plan, cohorts, exchange.TimeLimit), store.Term());
            await RunAsync(inquiry, plan, cancellation);
            inquiry.Verdicts.ToList().ForEach(one => _verdicts.Add(one.Key, one.Value));
            _silent.UnionWith(inquiry.Silent);
            if (!plan.Context.Request.DryRun && inquiry.Silent.Any())
            {
                await RequireSameLeaderAsync(term, cancellation);
            }
        }

        return await store.RunAsync(WorkClass.ConfigRead, _ => Known(plan)!, cancellation);
    }

    private async Task RunAsync(Inquiry inquiry, QuestionPlan plan, CancellationToken cancellation)
    {
        // Null is a tick of the timer.
        var events = Channel.CreateUnbounded<AnswerNotice?>();
        var (context, started) = (plan.Context, store.Time.GetTimestamp());
        using var timer = store.Time.CreateTimer(_ => events.Writer.TryWrite(null), null, Tick, Tick);
        exchange.Answered += Post;
        try
        {
            while (!inquiry.IsComplete && store.Time.GetElapsedTime(started) is var now && now < exchange.TimeLimit)
            {
                if (inquiry.Advance(now) is [_, ..] due)
                {
                    exchange.Ask(new(context.Before.Store.Revision, context.Request.DryRun, plan.Documents, due));
                }

                await events.Reader.WaitToReadAsync(cancellation);
                while (events.Reader.TryRead(out var next))
                {
                    if (next is not null)
                    {
                        inquiry.Take(next);
                    }
                }
            }
        }
        finally
        {
            exchange.Answered -= Post;
        }

        void Post(AnswerNotice answer) => events.Writer.TryWrite(answer);
    }

    /// <summary>The answers of its instances are lost with a leader. That must not count as consent.</summary>
    private async Task RequireSameLeaderAsync(long term, CancellationToken cancellation)
    {
        await store.Read(cancellation);
        if (store.Term() != term)
        {
            throw Refusal.Of(
                ConfigErrorCode.Contention,
                "The leader changed while the running services were asked. Nothing was published.",
                "Try again."
            );
        }
    }
}
