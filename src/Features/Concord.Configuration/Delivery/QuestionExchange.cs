using System.Text.Json;
using Concord.Admission;
using Concord.Configuration.Releases.Questions;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Store;

namespace Concord.Configuration.Delivery;

/// <summary>
/// Brings questions to the subscribers of this member, and their answers to whoever has asked. Every member gets every
/// question and answer, because the next poll of an instance may reach any of them. Thread-safe.
/// </summary>
public sealed class QuestionExchange(ConfigHub hub, ConfigStore store, TimeProvider time) : IQuestionExchange
{
    /// <summary>It must fit into a message between members. Only this member's instances get a larger change.</summary>
    private const int NoticeBytesMax = 16 << 20;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, (Addressee To, OpenQuestion Question)> _open = [];
    private readonly Dictionary<Addressee, QuestionInbox> _inboxes = [];

    public TimeSpan TimeLimit { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>Sends a notice to the other members, which pass it to <see cref="Receive"/>. It may be lost.</summary>
    public Action<ReadOnlyMemory<byte>>? NotifyOthers { get; set; }

    public event Action<AnswerNotice>? Answered;

    /// <summary>Takes a notice of another member. It does not block.</summary>
    public void Receive(ReadOnlyMemory<byte> notice) =>
        Take(JsonSerializer.Deserialize(notice.Span, NoticeJson.Default.Notice)!);

    public void Ask(QuestionsNotice questions) => Broadcast(new(questions, null));

    /// <summary>Ignores an answer that is late, repeated, or not from the user that was asked.</summary>
    internal void Answer(string user, AnswerNotice answer)
    {
        lock (_lock)
        {
            if (!_open.TryGetValue(answer.Id, out var open) || open.To.User != user)
            {
                return;
            }
        }

        Broadcast(new(null, answer));
    }

    /// <summary>Gives a poll that begins to wait the questions that have arrived before it.</summary>
    internal void Offer(ViewSubscription subscription)
    {
        if (!subscription.TakesQuestions)
        {
            return;
        }

        QuestionInbox? inbox;
        lock (_lock)
        {
            inbox = _inboxes.GetValueOrDefault(AddresseeOf(subscription));
        }

        foreach (var question in inbox?.Unsent() ?? [])
        {
            _ = OfferAsync(question.Notice, [(subscription, question)]);
        }
    }

    private static Addressee AddresseeOf(ViewSubscription subscription) =>
        new(subscription.User, subscription.Instance.Id, subscription.Query.Key.Text);

    private void Broadcast(Notice notice)
    {
        if (
            NotifyOthers is { } notify
            && JsonSerializer.SerializeToUtf8Bytes(notice, NoticeJson.Default.Notice)
                is { Length: <= NoticeBytesMax } bytes
        )
        {
            notify(bytes);
        }

        Take(notice);
    }

    private void Take(Notice notice)
    {
        if (notice.Questions is { } questions)
        {
            _ = ServeAsync(questions, Open(questions));
        }

        if (notice.Answer is { } answer)
        {
            lock (_lock)
            {
                if (_open.Remove(answer.Id, out var open))
                {
                    open.Question.Inbox.Remove(open.Question);
                }
            }

            Answered?.Invoke(answer);
        }
    }

    /// <summary>Leaves out the questions that are open already. Their answers reach both callers.</summary>
    private List<(Addressee To, OpenQuestion Question)> Open(QuestionsNotice notice)
    {
        List<(Addressee, OpenQuestion)> opened = [];
        lock (_lock)
        {
            foreach (var (id, to) in notice.Questions.Where(one => !_open.ContainsKey(one.Id)))
            {
                if (!_inboxes.TryGetValue(to, out var inbox))
                {
                    _inboxes[to] = inbox = new(time, subscription => hub.Signal(subscription.Connection));
                }

                var question = new OpenQuestion(id, notice, inbox);
                inbox.Add(question);
                inbox.Unexpired++;
                opened.Add(_open[id] = (to, question));
            }
        }

        return opened;
    }

    private async Task ServeAsync(QuestionsNotice notice, List<(Addressee To, OpenQuestion Question)> opened)
    {
        var expiry = Task.Delay(TimeLimit, time);

        // The thread of a member's connection also carries its heartbeats.
        await Task.Yield();
        var byAddressee = opened.ToLookup(static one => one.To, static one => one.Question);
        var instances = opened.Select(static one => one.To.Instance).ToHashSet();
        var here =
            from subscription in hub.Find(null, null)
            where subscription.TakesQuestions && instances.Contains(subscription.Instance.Id)
            from question in byAddressee[AddresseeOf(subscription)]
            select (subscription, question);
        _ = OfferAsync(notice, [.. here]);

        await expiry;
        lock (_lock)
        {
            foreach (var (to, question) in opened)
            {
                question.Inbox.Remove(question);
                if (_open.GetValueOrDefault(question.Id).Question == question)
                {
                    _open.Remove(question.Id);
                }

                if (--question.Inbox.Unexpired == 0)
                {
                    _inboxes.Remove(to);
                }
            }
        }
    }

    private async Task OfferAsync(QuestionsNotice notice, List<(ViewSubscription To, OpenQuestion Question)> offers)
    {
        if (offers.Count == 0)
        {
            return;
        }

        try
        {
            using var timeLimit = new CancellationTokenSource(TimeLimit, time);
            if (store.View().Revision < notice.Revision)
            {
                await store.Read(timeLimit.Token);
            }

            await store.RunAsync(WorkClass.ConfigRefresh, OfferAll, timeLimit.Token, client: "questions");
        }
        catch (Exception e) when (e is StoreException or OperationCanceledException)
        {
            // This member has no leader or no time. The caller shows its instances as not asked.
        }
        catch (Exception e)
        {
            hub.Failed?.Invoke(offers[0].To.Query.Key, e);
        }

        bool OfferAll(ConfigState state)
        {
            var after = state.With(notice.Documents.Select(static one => one.ToChange()));
            foreach (var (subscription, question) in offers)
            {
                state.Checkpoint();
                question.Event ??= QuestionFor(subscription, question.Id, after);
                if (question.Event is null)
                {
                    Broadcast(new(null, new(question.Id, null, "")));
                }
                else
                {
                    subscription.Questions = question.Inbox;
                    hub.Signal(subscription.Connection);
                }
            }

            return true;
        }
    }

    /// <summary>
    /// What the subscriber would get. Null if it could not read that, or if it is a canary, which would get the change
    /// on top of its rollout.
    /// </summary>
    private static WatchEvent.Question? QuestionFor(ViewSubscription subscription, string id, ConfigState after)
    {
        try
        {
            return
                subscription.Key.Staged == 0
                && ResolvedView.Of(after, subscription.Query.Key).Revealed(after) is var view
                && subscription.MayRead(view)
                ? new(id, view)
                {
                    Rendered = subscription.Query.QuestionFormat is { } format ? ViewRenderer.Render(view, format) : "",
                }
                : null;
        }
        catch (ConfigException)
        {
            // The view is too large, or this member lacks the master key.
            return null;
        }
    }
}
