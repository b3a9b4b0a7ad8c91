using System.Text;

namespace Concord.Resp;

public enum RespKind
{
    Null,

    /// <summary>A single value: a simple string, a bulk string, a number or a boolean.</summary>
    Value,

    /// <summary>The other side has refused the command. The value is its text.</summary>
    Error,

    /// <summary>Several values. In a map, keys and values alternate.</summary>
    Many,

    /// <summary>Several values that the server sends without a request.</summary>
    Push,
}

/// <summary>A decoded answer.</summary>
/// <param name="Bytes">The bytes of a single value.</param>
/// <param name="Items">The values, if there are several.</param>
public sealed record RespValue(RespKind Kind, ReadOnlyMemory<byte> Bytes, IReadOnlyList<RespValue> Items)
{
    public static RespValue Null { get; } = new(RespKind.Null, default, []);

    public bool IsError => Kind == RespKind.Error;

    public string Text => Encoding.UTF8.GetString(Bytes.Span);

    public override string ToString() =>
        Kind switch
        {
            RespKind.Null => "null",
            RespKind.Many or RespKind.Push => $"[{string.Join(", ", Items)}]",
            _ => Text,
        };
}
