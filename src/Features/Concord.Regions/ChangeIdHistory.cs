using System.Buffers.Binary;
using Concord.Paxos;

namespace Concord.Regions;

/// <summary>
/// The content of a shared value begins with the ids of its last changes. So a caller whose answer was lost can tell
/// whether its change has happened, even if others have changed the value since.
/// </summary>
internal static class ChangeIdHistory
{
    /// <summary>Others make fewer changes than this while one caller waits for an answer.</summary>
    private const int Changes = 16;

    private const int Bytes = Changes * sizeof(ulong);

    /// <summary>Adds a change to the ids of the present value.</summary>
    public static byte[] Write(RegisterValue present, ulong change, ReadOnlySpan<byte> content)
    {
        var data = new byte[Bytes + content.Length];
        BinaryPrimitives.WriteUInt64BigEndian(data, change);
        if (present.Data.Length >= Bytes)
        {
            present.Data.Span[..(Bytes - sizeof(ulong))].CopyTo(data.AsSpan(sizeof(ulong)));
        }

        content.CopyTo(data.AsSpan(Bytes));
        return data;
    }

    /// <summary>The value as callers know it.</summary>
    public static RegisterValue Content(RegisterValue value) =>
        value.Data.Length < Bytes ? value : value with { Data = value.Data[Bytes..] };

    /// <summary>Returns the version that a change has made, 0 if it has not happened, or null if that is not known any
    /// more.</summary>
    /// <param name="first">The lowest version that the change could have made.</param>
    public static long? VersionOf(RegisterValue present, long first, ulong change)
    {
        if (present.Data.Length >= Bytes)
        {
            for (var age = 0; age < Changes; age++)
            {
                if (BinaryPrimitives.ReadUInt64BigEndian(present.Data.Span[(age * sizeof(ulong))..]) == change)
                {
                    return present.Version - age;
                }
            }
        }

        return present.Version - first < Changes ? 0 : null;
    }
}
