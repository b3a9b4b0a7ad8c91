using System.Security.Cryptography;
using System.Text;
using Concord.Documents.Model;
using Concord.Registry.Model;
using Concord.Registry.Views;

namespace Concord.Api.Compatible;

/// <summary>An instance as another system tells it from others, and its names in Concord's registry.</summary>
/// <param name="Name">The service, as the client has sent it.</param>
/// <param name="Scope">Everything else that keeps instances with the same id apart in that system.</param>
internal sealed record ForeignIdentity(string Api, string Name, string Id, string Environment, string Scope)
{
    private const int HashCharacters = 16;

    public string Service { get; } = NameOf(Name);

    /// <summary>
    /// The name of a service or an environment. A valid one only loses its capitals. Any other keeps its first letters,
    /// and gets a hash that keeps it unique.
    /// </summary>
    public static string NameOf(string text)
    {
        var name = text.ToLowerInvariant();
        return
            name.Length == 0
            || (
                name.Length <= RegistryLimits.ServiceCharacters
                && ConfigNames.IsLetterOrDigit(name[0])
                && name.All(ConfigNames.IsNameCharacter)
            )
            ? name
            : Hashed(name, RegistryLimits.ServiceCharacters - HashCharacters - 1);
    }

    /// <summary>A valid id stays as it is. Any other keeps its letters, and gets a hash that keeps it unique.</summary>
    public static string IdOf(string text) =>
        RegistryNames.IsId(text) ? text : Hashed(text, RegistryLimits.WordCharacters);

    /// <summary>The client's id. If an instance of another scope had it first, the scope is added.</summary>
    /// <param name="taken">The ids of other instances that are written together with this one.</param>
    public string IdIn(RegistryState state, IReadOnlySet<string>? taken = null)
    {
        var (plain, scoped) = (IdOf(Id), IdOf($"{Id} {Scope}"));
        return
            state.Instance(Service, scoped) is not null
            || IsOfOtherScope(state.Instance(Service, plain))
            || taken?.Contains(plain) == true
            ? scoped
            : plain;
    }

    public RegistryInstance? FindIn(RegistryState state) => state.Instance(Service, IdIn(state));

    /// <summary>A stored source may have no scope. Between APIs, only named environments count.</summary>
    private bool IsOfOtherScope(RegistryInstance? instance) =>
        instance?.Record.Source is { } source && source.Api == Api
            ? source.Scope is { } scope
                ? scope != Scope
                : instance.Environment != Environment
            : Environment.Length > 0 && instance?.Serves(Environment) == false;

    private static string Hashed(string text, int letters)
    {
        var start = text.Take(letters).Select(static c => char.IsAsciiLetterOrDigit(c) ? c : '-');
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, HashCharacters / 2);
        return $"{string.Concat(start)}-{Convert.ToHexStringLower(hash)}".TrimStart('-');
    }
}
