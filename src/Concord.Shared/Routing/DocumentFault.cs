namespace Concord.Shared.Routing;

/// <summary>An error in a document that steers traffic.</summary>
/// <param name="Field">The wrong key in ':' form, such as <c>split:0:percent</c>. Empty for the whole document.</param>
/// <param name="Message">A sentence that names the field.</param>
/// <param name="Remedy">What to write instead. Never empty.</param>
/// <param name="Line">From 1. 0 if it is not known.</param>
internal sealed record DocumentFault(string Field, string Message, string Remedy, int Line = 0, int Column = 0)
{
    public override string ToString() => $"{Message} {Remedy}";
}
