namespace Concord.IntegrationTests.Pages;

/// <summary>
/// A note for the tests above a code block of a page.
/// </summary>
/// <remarks>
/// <para><c>not run: REASON</c>: the tests do not run the block. Name the test that covers it instead.</para>
/// <para><c>needs: PROGRAMS</c>: the page is skipped unless these programs or files are installed.</para>
/// <para><c>slow: REASON</c>: the page runs only with CONCORD_LONG=1.</para>
/// <para><c>terminal: TEXT</c>: the last command keeps running in its own terminal. It has started when it prints
/// TEXT.</para>
/// <para><c>stays: TEXT</c>: the last command keeps running in the reader's terminal. The test sends Ctrl-C when it
/// prints TEXT.</para>
/// <para><c>refused: TEXT</c>: the last command fails, and its output contains TEXT.</para>
/// <para><c>first: COMMANDS</c>: what the reader has done before this block, such as pressing Ctrl-C. The commands are
/// functions in <c>machine.sh</c>.</para>
/// </remarks>
internal sealed record PageNote(string Kind, string Text)
{
    public const string NotRun = "not run";
    public const string Terminal = "terminal";
    public const string Stays = "stays";
    public const string Refused = "refused";
    public const string First = "first";
    public const string Needs = "needs";
    public const string Slow = "slow";

    private static readonly string[] Kinds = [NotRun, Terminal, Stays, Refused, First, Needs, Slow];

    public static PageNote Parse(string text, string where) =>
        text.Split(": ", 2) is [var kind, { Length: > 0 } rest] && Kinds.Contains(kind)
            ? new(kind, rest)
            : throw new FormatException(
                $"{where}: '{text}' is not a note: write one of {string.Join(", ", Kinds)}, a colon and a text"
            );
}
