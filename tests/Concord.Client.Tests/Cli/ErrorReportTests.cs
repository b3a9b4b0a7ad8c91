using Concord.Cli.Errors;

namespace Concord.Tests.Cli;

public sealed class ErrorReportTests
{
    [Fact]
    public void A_lack_of_memory_is_reported_and_does_not_crash_the_command() =>
        Assert.Equal("too_large", ErrorReport.Of(new InsufficientMemoryException(), call: null!)?.Code);
}
