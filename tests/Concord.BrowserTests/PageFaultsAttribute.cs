using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.Playwright;
using Xunit.v3;

[assembly: Concord.BrowserTests.PageFaults]

namespace Concord.BrowserTests;

/// <summary>Fails each test in whose pages a script has failed, or a request that a page has made by itself.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class PageFaultsAttribute : BeforeAfterTestAttribute
{
    private static readonly ConcurrentDictionary<string, ConcurrentQueue<string>> ByTest = [];

    /// <summary>The faults of the running test so far.</summary>
    internal static ConcurrentQueue<string> Found => ByTest.GetOrAdd(TestContext.Current.Test!.UniqueID, _ => []);

    /// <param name="expectsFailures">The test stops a server, ends a session or lacks a right on purpose.</param>
    internal static void Watch(IBrowserContext context, bool expectsFailures)
    {
        var found = Found;
        context.WebError += (_, error) => found.Enqueue($"A script has failed: {error.Error}");
        if (expectsFailures)
        {
            return;
        }

        // A page cancels its requests when somebody types on or leaves it.
        context.RequestFailed += (_, request) =>
        {
            if (request.Failure != "net::ERR_ABORTED")
            {
                found.Enqueue($"{request.Url}: {request.Failure}");
            }
        };

        // A refused input, a conflict and a page that was deleted meanwhile are answers, which the page shows.
        context.Response += (_, answer) =>
        {
            var isAnswer = answer.Request.ResourceType == "fetch" && answer.Status is 404 or 409 or 422;
            if (!answer.Request.IsNavigationRequest && answer.Status >= 400 && !isAnswer)
            {
                found.Enqueue($"{answer.Url}: {answer.Status}");
            }
        };
    }

    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        if (ByTest.TryRemove(test.UniqueID, out var found))
        {
            Assert.True(found.IsEmpty, string.Join('\n', found));
        }
    }
}
