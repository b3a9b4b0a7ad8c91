namespace Concord.Tests.Compatible.Disclosure;

/// <summary>
/// Sends a request to every method and route, as users with few rights. No response may have a mark that its user may
/// not see. Root sends each request first. That proves that the request reaches marked data, and fills the caches that
/// all users share.
/// </summary>
public sealed class DisclosureTests : IAsyncLifetime
{
    private readonly Dictionary<Visitor, SampleSender> _senders = [];
    private MarkedServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await MarkedServer.StartAsync();

    public async ValueTask DisposeAsync()
    {
        foreach (var sender in _senders.Values)
        {
            sender.Dispose();
        }

        await _server.DisposeAsync();
    }

    [Fact]
    public void Every_method_and_route_has_a_sample()
    {
        var routes = new ServedRoutes(_server.Host.Server().Services);

        var missing = routes.All.Except(Samples.For(routes).Select(routes.Find)).ToList();

        // SampleSender opens this stream for each user. Its pushes follow the calls that have samples.
        Assert.Equal(1, missing.RemoveAll(static route => route.Pattern == "/BiRequestStream/requestBiStream"));
        Assert.True(missing.Count == 0, $"Add a line to {nameof(Samples)} for:\n{string.Join('\n', missing)}");
    }

    /// <summary>It sends some thousand requests, which takes too long for the default tier.</summary>
    [Fact]
    [SystemTest]
    public async Task Users_see_exactly_the_marks_that_their_rights_allow()
    {
        await _server.FillAsync();
        Visitor[] visitors = [Marks.Root, Marks.Nobody, .. Marks.Users];
        foreach (var visitor in visitors)
        {
            _senders[visitor] = await SampleSender.SignInAsync(_server.Host, visitor);
        }

        var unseen = visitors.ToDictionary(static one => one, static one => one.Sees.ToHashSet());
        var faults = new List<string>();

        // Blank requests come last, because some of them delete data.
        foreach (var sample in Samples.For(new(_server.Host.Server().Services)).OrderBy(static one => one.IsBlank))
        {
            foreach (var visitor in visitors.Where(one => one != Marks.Root || !sample.IsBlank))
            {
                var response = (await _senders[visitor].SendAsync(sample)).ReplaceLineEndings(" ");

                // A response may repeat a name from its request.
                var marks = Marks.In(response).Except(Marks.In($"{sample}")).ToList();
                unseen[visitor].ExceptWith(marks);
                if (marks.Except(visitor.Sees).ToList() is [_, ..] forbidden)
                {
                    faults.Add($"{sample}\n    {visitor.Name} sees {string.Join(", ", forbidden)}: {response}");
                }
                else if (visitor == Marks.Root && marks.Count == 0)
                {
                    faults.Add($"{sample}\n    root sees no mark, so the sample proves nothing: {response}");
                }
            }
        }

        faults.AddRange(
            unseen.SelectMany(static one => one.Value, static (one, mark) => $"{one.Key.Name} never sees {mark}")
        );
        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }
}
