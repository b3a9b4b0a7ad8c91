using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.SignIn;

/// <param name="Back">The page that opens after signing in.</param>
/// <param name="Kept">A form that was sent after its session had ended.</param>
public sealed record SignInModel(string Back, string? Problem, IReadOnlyList<KeyValuePair<string, string>> Kept)
{
    public string User { get; init; } = "";

    public string KeptPlace { get; init; } = "";
}

/// <summary>A form that was not carried out and can be sent once more.</summary>
/// <param name="Place">Where it is sent to.</param>
/// <param name="Origin">The page that has the form.</param>
/// <param name="Problem">Why it was not carried out; null if it only has to be confirmed.</param>
public sealed record KeptForm(
    string Place,
    IReadOnlyList<KeyValuePair<string, string>> Fields,
    string Origin,
    PageProblem? Problem = null
)
{
    /// <summary>The memory of a hidden field while the page is made. A form can have thousands of them.</summary>
    internal const long FieldBytes = 500;

    internal const string SecretNotKept =
        "A form with a secret or a password is not kept, so fill it in again on its page.";

    /// <summary>It has no fields, and cannot be sent again.</summary>
    public bool HadSecret { get; init; }

    /// <summary>The fields that people fill in. The others are for the server.</summary>
    private static readonly string[] Typed = ["key", "value", "text", "message", "reason"];

    /// <summary>A real form has each of them once. Thousands of them would fill the memory.</summary>
    public IEnumerable<KeyValuePair<string, string>> Written =>
        Fields.Where(static one => one.Value.Length > 0 && Typed.Contains(one.Key)).DistinctBy(static one => one.Key);
}

/// <summary>How a request of <c>concord login</c> has ended.</summary>
public sealed record LoginEnd(string Title, string Text);
