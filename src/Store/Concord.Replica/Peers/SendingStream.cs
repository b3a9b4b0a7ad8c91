using System.Buffers;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Concord.Replica.Peers;

/// <summary>
/// The stream of a blocking socket that can also be written without waiting. It then keeps the bytes for which the
/// socket has no room. It lies below TLS, which cannot write a part of a record.
/// </summary>
internal sealed partial class SendingStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
    /// <summary>MSG_DONTWAIT and MSG_NOSIGNAL of Linux. .NET has no such flag for a single send.</summary>
    private const int WithoutWaiting = 0x40 | 0x4000;

    private readonly ArrayBufferWriter<byte> _rest = new();

    public static bool CanWriteWithoutWaiting => OperatingSystem.IsLinux();

    /// <summary>While this is set, a write does not wait. If it fails, sending the rest reports that.</summary>
    public bool MustNotWait { get; set; }

    public bool HasRest => _rest.WrittenCount > 0;

    /// <summary>Sends the bytes that were kept, and waits for room.</summary>
    public void SendRest()
    {
        SendAll(_rest.WrittenSpan);
        _rest.ResetWrittenCount();
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        if (MustNotWait)
        {
            var sent = HasRest ? 0 : send(Socket.SafeHandle, buffer, buffer.Length, WithoutWaiting);
            _rest.Write(buffer[(int)Math.Max(0, sent)..]);
            return;
        }

        SendRest();
        SendAll(buffer);
    }

    private void SendAll(ReadOnlySpan<byte> bytes)
    {
        try
        {
            while (!bytes.IsEmpty)
            {
                bytes = bytes[Socket.Send(bytes)..];
            }
        }
        catch (SocketException error)
        {
            throw new IOException(error.Message, error);
        }
    }

    [LibraryImport("libc")]
    private static partial nint send(SafeHandle socket, ReadOnlySpan<byte> bytes, nint length, int flags);
}
