using System.Runtime.CompilerServices;

namespace Concord.Api.Compatible.Consul;

/// <summary>
/// One change ends thousands of blocking queries for the same answer. So it is made once, and kept as long as the
/// immutable view that it was made from.
/// </summary>
internal static class SharedAnswers
{
    /// <summary>Clients choose the questions, so only the latest ones for each view are kept.</summary>
    private const int QuestionsMax = 4;

    private static readonly ConditionalWeakTable<object, OrderedDictionary<object, object?>> Views = [];

    /// <param name="question">Everything besides the view that the answer depends on.</param>
    public static T Get<T>(object view, object question, Func<T> make)
    {
        var answers = Views.GetValue(view, static _ => []);
        lock (answers)
        {
            if (!answers.TryGetValue(question, out var answer))
            {
                answers.Add(question, answer = make());
                if (answers.Count > QuestionsMax)
                {
                    answers.RemoveAt(0);
                }
            }

            return (T)answer!;
        }
    }
}
