using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using Xunit.v3;

namespace Concord.Tests;

/// <summary>
/// Ends the test program with the name of a test that hangs, because a blocked thread cannot be stopped in another way.
/// It does not measure speed: each limit is several times what the slowest test of its tier takes.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class EndsInTimeAttribute : BeforeAfterTestAttribute
{
    private const string LimitVariable = "CONCORD_TEST_TIMEOUT_SECONDS";

    private static readonly ConcurrentDictionary<IXunitTest, Timer> Running = [];

    private static readonly bool MayTakeHours =
        Tier.IsLong || Environment.GetEnvironmentVariable("CONCORD_SOAK_MINUTES") is not null;

    public override void Before(MethodInfo methodUnderTest, IXunitTest test)
    {
        var limit = LimitOf(test);
        Running[test] = new(
            _ =>
                Environment.FailFast(
                    $"{test.TestDisplayName} has not ended within {limit}. {LimitVariable} changes the limit."
                ),
            null,
            limit,
            Timeout.InfiniteTimeSpan
        );
    }

    public override void After(MethodInfo methodUnderTest, IXunitTest test) => StopTimer(test);

    internal static void StopTimer(IXunitTest test)
    {
        if (Running.TryRemove(test, out var timer))
        {
            timer.Dispose();
        }
    }

    private static TimeSpan LimitOf(IXunitTest test)
    {
        if (Environment.GetEnvironmentVariable(LimitVariable) is { Length: > 0 } seconds)
        {
            return TimeSpan.FromSeconds(int.Parse(seconds, CultureInfo.InvariantCulture));
        }

        if (MayTakeHours || Debugger.IsAttached)
        {
            return TimeSpan.FromHours(12);
        }

        return TimeSpan.FromMinutes(Tier.IsDefault(test) ? 1 : 30);
    }
}
