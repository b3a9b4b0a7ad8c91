using Concord.Configuration.Delivery;
using Concord.Tests.Client;
using Concord.Tests.Configs;

namespace Concord.Tests.Questions;

/// <summary>How fast one instance gets the questions of a flood of previews.</summary>
public sealed class QuestionInboxTests : IAsyncLifetime
{
    private readonly ConfigCentre _centre = new();
    private QuestionInbox _inbox = null!;
    private ViewSubscription _subscription = null!;
    private int _wakes;

    public async ValueTask InitializeAsync()
    {
        await _centre.ReleaseAsync("shop/prod", "a=1");
        _inbox = new(_centre.Time, _ => Interlocked.Increment(ref _wakes));
        _subscription = new(new MuteConnection(), 0, new(ConfigCentre.Key("shop", "prod")), new(_centre.Store), 0);
    }

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Fact]
    public async Task An_instance_gets_four_previews_a_second()
    {
        var questions = Enumerable.Range(0, 100).Select(number => Add($"{number}", isPreview: true)).ToList();

        var asked = 0;
        for (var step = 0; step < 100; step++)
        {
            if (_inbox.Take(_subscription) is { } question)
            {
                _inbox.Remove(questions.Single(one => one.Id == question.Id));
                asked++;
            }

            _centre.Time.Advance(TimeSpan.FromMilliseconds(10));
        }

        Assert.Equal(4, asked);
        await Wait.UntilAsync(() => _wakes > 0, "a waiting preview wakes the connection");
    }

    [Fact]
    public void A_preview_waits_for_the_last_answer_and_a_release_does_not()
    {
        Add("first", isPreview: true);
        Add("second", isPreview: true);
        Assert.Equal("first", _inbox.Take(_subscription)?.Id);
        _centre.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(_inbox.Take(_subscription));

        Add("release", isPreview: false);

        Assert.Equal("release", _inbox.Take(_subscription)?.Id);
        Assert.Null(_inbox.Take(_subscription));
    }

    private OpenQuestion Add(string id, bool isPreview)
    {
        var question = new OpenQuestion(id, new(0, isPreview, [], []), _inbox)
        {
            Event = new(id, _centre.View("shop", "prod")),
        };
        _inbox.Add(question);
        return question;
    }
}
