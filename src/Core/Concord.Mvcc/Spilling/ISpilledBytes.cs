namespace Concord.Mvcc.Spilling;

/// <summary>Bytes that the host keeps outside of the memory. They need not survive the process.</summary>
public interface ISpilledBytes
{
    /// <summary>Adds bytes at the end. All bytes are added before the first read.</summary>
    void Append(ReadOnlySpan<byte> bytes);

    /// <summary>Fills the buffer. False after <see cref="Free"/>. Any thread may call it.</summary>
    /// <remarks>It throws if the host has lost the bytes or has given up the whole key space.</remarks>
    bool TryRead(Span<byte> buffer, int offset);

    /// <summary>Reports that a read has returned wrong bytes. Returns the exception that the reader throws.</summary>
    Exception ReportDamage();

    /// <summary>The bytes are no longer needed. The call must not wait.</summary>
    void Free();
}
