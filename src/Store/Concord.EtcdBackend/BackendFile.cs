using System.Security.Cryptography;
using Concord.EtcdBackend.Bolt;

namespace Concord.EtcdBackend;

/// <summary>
/// An etcd database file. It is either the output of <c>etcdctl snapshot save</c>, which ends with a SHA-256 of the
/// content, or <c>member/snap/db</c> of a stopped member, which has no hash.
/// </summary>
public sealed class BackendFile
{
    /// <summary>
    /// The size of a page is a multiple of this. So if the remainder has the length of a hash, the file ends with one.
    /// etcd uses the same rule.
    /// </summary>
    private const int SectorBytes = 512;

    private const int CopiedAtOnce = 1 << 20;

    private readonly Stream _file;

    /// <param name="file">A seekable stream. The caller closes it.</param>
    public BackendFile(Stream file)
    {
        ArgumentNullException.ThrowIfNull(file);
        _file = file;
        HasHash = file.Length % SectorBytes == SHA256.HashSizeInBytes;
        Length = file.Length - (HasHash ? SHA256.HashSizeInBytes : 0);
    }

    /// <summary>The length of the database without the hash.</summary>
    public long Length { get; }

    public bool HasHash { get; }

    /// <summary>True if the file begins like an etcd database, even if it is damaged.</summary>
    public static bool Recognizes(Stream file)
    {
        Span<byte> start = stackalloc byte[64];
        file.Position = 0;
        return BoltReader.Recognizes(start[..file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)]);
    }

    /// <summary>Compares the hash at the end of the file with that of the content.</summary>
    /// <param name="progress">Called with the number of bytes read.</param>
    /// <exception cref="InvalidOperationException">The file has no hash.</exception>
    public bool HashIsRight(Action<long> progress, CancellationToken cancellation)
    {
        if (!HasHash)
        {
            throw new InvalidOperationException("The file has no hash.");
        }

        using var sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[CopiedAtOnce];
        _file.Position = 0;
        for (var left = Length; left > 0; )
        {
            cancellation.ThrowIfCancellationRequested();
            var read = _file.Read(buffer, 0, (int)Math.Min(left, buffer.Length));
            if (read == 0)
            {
                return false;
            }

            sha.AppendData(buffer, 0, read);
            left -= read;
            progress(Length - left);
        }

        Span<byte> stored = stackalloc byte[SHA256.HashSizeInBytes];
        return _file.ReadAtLeast(stored, stored.Length, throwOnEndOfStream: false) == stored.Length
            && sha.GetHashAndReset().AsSpan().SequenceEqual(stored);
    }

    /// <exception cref="FormatException">The file is damaged, incomplete or no etcd database.</exception>
    public BackendReader Open() => new(BoltReader.Open(_file, Length));
}
