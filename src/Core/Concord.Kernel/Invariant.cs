using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Runtime.CompilerServices;

namespace Concord.Kernel;

/// <summary>An invariant does not hold, because of a bug or damaged data. The process must stop.</summary>
public sealed class InvariantViolationException(string message) : Exception(message);

/// <summary>
/// Assertions that are also active in release builds. A member that stops can be repaired, but a member that continues
/// with a wrong state can damage the data of the others.
/// </summary>
public static class Invariant
{
    public static void Check([DoesNotReturnIf(false)] bool condition, string rule)
    {
        if (!condition)
        {
            throw new InvariantViolationException(rule);
        }
    }

    public static void Check(
        [DoesNotReturnIf(false)] bool condition,
        [InterpolatedStringHandlerArgument(nameof(condition))] ref RuleText rule
    )
    {
        if (!condition)
        {
            throw new InvariantViolationException(rule.ToStringAndClear());
        }
    }
}

/// <summary>
/// The text of an invariant. It is only built if the invariant does not hold, because there are assertions in the most
/// frequent paths.
/// </summary>
[InterpolatedStringHandler]
public ref struct RuleText
{
    private DefaultInterpolatedStringHandler _text;

    public RuleText(int literalLength, int formattedCount, bool condition, out bool isNeeded)
    {
        isNeeded = !condition;
        _text = condition ? default : new(literalLength, formattedCount, CultureInfo.InvariantCulture);
    }

    public void AppendLiteral(string value) => _text.AppendLiteral(value);

    public void AppendFormatted<T>(T value) => _text.AppendFormatted(value);

    public string ToStringAndClear() => _text.ToStringAndClear();
}
