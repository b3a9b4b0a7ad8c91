using System.Buffers.Text;
using System.Text;
using System.Text.Unicode;
using Concord.Migration.Model;

namespace Concord.Migration.Input;

internal static class Base64Text
{
    /// <summary>Null for binary data, which is then listed as left out.</summary>
    public static string? Decode(SourceSet set, string origin, string? encoded)
    {
        var bytes = Base64.IsValid(encoded)
            ? Convert.FromBase64String(encoded ?? "")
            : throw MigrationException.Malformed(origin, "its value is not Base64.");
        if (Utf8.IsValid(bytes) && !bytes.AsSpan().Contains((byte)0))
        {
            return Encoding.UTF8.GetString(bytes).TrimStart('\uFEFF');
        }

        set.LeaveOut(origin, "It is binary data, or text in another encoding than UTF-8.");
        set.Doubt(origin, "Its value is not migrated, because it is not text in UTF-8.");
        return null;
    }
}
