using Concord.Kernel;
using Concord.Store;

namespace Concord.AccessControl;

/// <summary>A change of tokens, trust rules, rights or passwords was refused.</summary>
public sealed class IdentityException(ErrorKind kind, string word, string input, string message, string remedy)
    : RequestException(message)
{
    public override RequestError Error => new Refusal(kind, word, Message, input, remedy);

    public static IdentityException Invalid(string field, string message, string remedy) =>
        new(ErrorKind.Invalid, "invalid_argument", field, message, remedy);

    public static IdentityException NotFound(string field, string message, string remedy) =>
        new(ErrorKind.NotFound, "not_found", field, message, remedy);

    public static IdentityException UnknownRole(string role) =>
        NotFound("role", $"There is no role '{role}'.", "Root can create it with 'concord role add'.");

    public static IdentityException Of(AuthRefusal refusal)
    {
        var (word, message, remedy) = refusal.Describe();
        var kind = refusal == AuthRefusal.PermissionDenied ? ErrorKind.PermissionDenied : ErrorKind.Unauthenticated;
        return new(kind, word, "", message, remedy);
    }

    private sealed record Refusal(ErrorKind Kind, string Word, string Message, string Field, string Remedy)
        : RequestError(Message, Field, Remedy)
    {
        public override ErrorKind Kind { get; } = Kind;

        public override string Word { get; } = Word;
    }
}
