using Concord.Server.Hosting.Logging;
using Concord.Settings;
using Concord.Transport;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Hosting;

public sealed class LoggingTests
{
    [Fact]
    public void A_flood_is_a_few_lines_and_a_count()
    {
        var (time, written) = (new FakeTimeProvider(), new WrittenLines());
        using var provider = new RateLimitedLoggerProvider(written, time);
        var logger = provider.CreateLogger("a");

        Flood(1000);
        logger.Log(LogLevel.Warning, 8, "another", null, static (text, _) => text);
        Assert.Equal(["flood 0", "flood 1", "flood 2", "flood 3", "flood 4", "another"], written.Lines);

        written.Lines.Clear();
        time.Advance(RateLimitedLoggerProvider.Window);
        Flood(300);
        time.Advance(RateLimitedLoggerProvider.Window);
        Assert.Equal(
            [
                "995 more similar messages occurred within 10 seconds",
                "300 more similar messages occurred within 10 seconds",
            ],
            written.Lines
        );

        written.Lines.Clear();
        time.Advance(RateLimitedLoggerProvider.Window);
        Flood(1);
        Assert.Equal(["flood 0"], written.Lines);

        void Flood(int count)
        {
            for (var i = 0; i < count; i++)
            {
                logger.Log(LogLevel.Warning, 7, $"flood {i}", null, static (text, _) => text);
            }
        }
    }

    [Fact]
    public void Counts_of_suppressed_messages_are_written_at_the_end_and_critical_messages_always()
    {
        var written = new WrittenLines();
        using (var provider = new RateLimitedLoggerProvider(written, new FakeTimeProvider()))
        {
            for (var i = 0; i < 7; i++)
            {
                provider.CreateLogger("a").Log(LogLevel.Error, 1, "error", null, static (text, _) => text);
                provider.CreateLogger("a").Log(LogLevel.Critical, 2, "last words", null, static (text, _) => text);
            }
        }

        Assert.Equal(7, written.Lines.Count(static line => line == "last words"));
        Assert.Equal("2 more similar messages occurred within 10 seconds", written.Lines[^1]);
    }

    [Fact]
    public void Text_from_users_cannot_control_the_terminal()
    {
        var written = new WrittenLines();
        using var provider = new RateLimitedLoggerProvider(written, new FakeTimeProvider());
        provider
            .CreateLogger("a")
            .Log(LogLevel.Information, 1, "by \u001b[2Jann\r\u202emoc.elpmaxe\n", null, static (text, _) => text);
        Assert.Equal([@"by \u001b[2Jann\u000d\u202emoc.elpmaxe" + "\n"], written.Lines);
    }

    [Fact]
    public void The_text_of_an_exception_cannot_control_the_terminal()
    {
        var written = new WrittenLines();
        using var provider = new RateLimitedLoggerProvider(written, new FakeTimeProvider());
        var error = new IOException("outer", new FormatException("by \u001b[2Jann"));
        provider.CreateLogger("a").Log(LogLevel.Error, 1, "failed ", error, static (text, _) => text);

        var line = Assert.Single(written.Lines);
        Assert.StartsWith("failed System.IO.IOException: outer", line, StringComparison.Ordinal);
        Assert.Contains(@"by \u001b[2Jann", line, StringComparison.Ordinal);
    }

    [Fact]
    public void The_start_names_what_was_set_and_no_password()
    {
        var options = new ServerOptions
        {
            Name = "n 1",
            Dev = true,
            OtlpEndpoint = new("http://ann:secret@collector:4317"),
        };
        var settings = StartReport.Settings(options);

        Assert.Equal("--name=\"n 1\" --otlp-endpoint=http://***@collector:4317 --dev", settings);
    }

    [Fact]
    public void An_address_is_named_without_what_its_query_holds() =>
        Assert.Equal(
            "--otlp-endpoint=http://collector:4317/v1?***",
            StartReport.Settings(new() { OtlpEndpoint = new("http://collector:4317/v1?key=secret") })
        );

    private sealed class WrittenLines : ILoggerProvider, ILogger
    {
        public List<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => Lines.Add(formatter(state, exception) + exception);

        public void Dispose()
        {
            // There is nothing to dispose.
        }
    }
}
