using System.IO.Pipelines;

namespace Concord.Http;

public static class PipeWriting
{
    /// <summary>
    /// Copies bytes into one buffer of a pipe. The usual methods spread them over blocks of 4 KiB, and each block costs
    /// the writer and the reader more than the copy.
    /// </summary>
    public static void WriteInOnePiece(this PipeWriter pipe, ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(pipe.GetSpan(bytes.Length));
        pipe.Advance(bytes.Length);
    }
}
