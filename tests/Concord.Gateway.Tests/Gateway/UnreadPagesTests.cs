using System.IO.Pipelines;
using Concord.Gateway.Telemetry;
using Concord.Tests.Configs.Rest;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Tests.Gateway;

public sealed class UnreadPagesTests
{
    private const int PageBytes = 1 << 20;

    [Theory]
    [InlineData(0, 2)]
    [InlineData(3 * PageBytes, 3)]
    public void The_oldest_unread_pages_lose_their_connections(int bytesMax, int kept)
    {
        var pages = new UnreadPages(bytesMax);

        List<Scraper> all = [.. Enumerable.Range(0, 5).Select(_ => new Scraper(pages, new Pipe().Writer.AsStream()))];

        Assert.Equal(Enumerable.Range(0, 5).Select(i => i < 5 - kept), all.Select(static one => one.IsAborted));
    }

    [Fact]
    public async Task Pages_that_were_read_do_not_count()
    {
        var pages = new UnreadPages(0);
        var slow = new Scraper(pages, new Pipe().Writer.AsStream());

        for (var i = 0; i < 3; i++)
        {
            using var read = new MemoryStream();
            await new Scraper(pages, read).Sending.WaitAsync(RestServer.Patience);
            Assert.Equal(PageBytes - 1, read.Length);
        }

        Assert.False(slow.IsAborted);
    }

    private sealed class Scraper : IHttpRequestLifetimeFeature
    {
        public Scraper(UnreadPages pages, Stream body)
        {
            var context = new DefaultHttpContext { Response = { Body = body } };
            context.Features.Set<IHttpRequestLifetimeFeature>(this);
            Sending = pages.SendAsync(context, new(new byte[PageBytes], 0, PageBytes - 1));
        }

        public Task Sending { get; }

        public bool IsAborted { get; private set; }

        public CancellationToken RequestAborted { get; set; }

        public void Abort() => IsAborted = true;
    }
}
