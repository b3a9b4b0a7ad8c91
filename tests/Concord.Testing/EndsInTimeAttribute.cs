using System.Collections.Concurrent;
using System.Reflection;
using Xunit.v3;

namespace Concord.Tests;

/// <summary>
/// If a test waits forever, this ends the run with the name of the test. Otherwise the run would hang, and nobody would
/// know why. It does not measure speed.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class EndsInTimeAttribute : BeforeAfterTestAttribute
{
    /// <summary>
    /// Several times as long as the slowest test takes on a busy machine. The long tests, which run only on request,
    /// may take hours.
    /// </summary>
    private static readonly TimeSpan Patience = IsLongAskedFor ? TimeSpan.FromHours(12) : TimeSpan.FromMinutes(30);

    private static readonly ConcurrentDictionary<IXunitTest, Timer> Running = [];

    private static bool IsLongAskedFor =>
        Environment.GetEnvironmentVariable("CONCORD_LONG") == "1"
        || Environment
            .GetEnvironmentVariables()
            .Keys.Cast<string>()
            .Any(name =>
                name.StartsWith("CONCORD_", StringComparison.Ordinal)
                && name.EndsWith("_MINUTES", StringComparison.Ordinal)
            );

    public override void Before(MethodInfo methodUnderTest, IXunitTest test) =>
        Running[test] = new(
            _ => Environment.FailFast($"{test.TestDisplayName} has not ended within {Patience}"),
            null,
            Patience,
            Timeout.InfiniteTimeSpan
        );

    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        if (Running.TryRemove(test, out var timer))
        {
            timer.Dispose();
        }
    }
}
