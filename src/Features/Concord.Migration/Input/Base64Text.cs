using System.Buffers.Text;
using System.Text;
using System.Text.Unicode;
using Concord.Migration.Model;

namespace Concord.Migration.Input;

internal static class Base64Text
{
    public const string NotText = "Its value is not migrated, because it is not text in UTF-8.";

    /// <summary>Null for binary data, which is then listed as left out.</summary>
    /// <param name="name">The name in the list of differences, if it is not the origin.</param>
    public static string? Decode(SourceSet set, string origin, string? encoded, string? name = null)
    {
        var bytes = Base64.IsValid(encoded)
            ? Convert.FromBase64String(encoded ?? "")
            : throw MigrationException.Malformed(origin, "its value is not Base64.");
        if (Utf8.IsValid(bytes) && !bytes.AsSpan().Contains((byte)0))
        {
            return Encoding.UTF8.GetString(bytes).TrimStart('\uFEFF');
        }

        set.LeaveOut(origin, "It is binary data, or text in another encoding than UTF-8.");
        set.Doubt(name ?? origin, NotText);
        return null;
    }
}
