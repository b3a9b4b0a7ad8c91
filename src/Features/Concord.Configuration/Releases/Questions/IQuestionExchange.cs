namespace Concord.Configuration.Releases.Questions;

/// <summary>Carries questions to the instances at all members, and their answers back. Either may be lost.</summary>
public interface IQuestionExchange
{
    /// <summary>How long an instance may take to answer.</summary>
    TimeSpan TimeLimit { get; }

    /// <summary>Gets the answers to the questions of all members, on any thread.</summary>
    event Action<AnswerNotice>? Answered;

    void Ask(QuestionsNotice questions);
}
