using Concord.Documents.Model;

namespace Concord.Configuration.Storage;

/// <summary>
/// The last stage of a read: turns a stored value into the value that leaves the server. Views, documents, searches,
/// explanations and differences all pass it.
/// </summary>
public interface IValueRevealer
{
    /// <param name="key">Null if the value is the text of a whole document.</param>
    /// <param name="viewer">The rights of the person who inspects the value. Null for delivery to services: that result
    /// is cached, and shared by all callers who are authorized for the view.</param>
    string Reveal(ConfigPath source, string? key, string value, ConfigRights? viewer);
}

/// <summary>Values are stored as plain text, so they leave unchanged.</summary>
internal sealed class PlainValues : IValueRevealer
{
    public string Reveal(ConfigPath source, string? key, string value, ConfigRights? viewer) => value;
}
