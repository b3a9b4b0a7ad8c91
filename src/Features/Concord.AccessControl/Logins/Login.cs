using System.Security.Cryptography;
using System.Text;
using Concord.Protocol.V1;

namespace Concord.AccessControl.Logins;

/// <summary>A sign-in of the command line: a request at first, and a session once a person has confirmed it.</summary>
/// <param name="Id">A hash of the token, in hexadecimal digits. It is no secret.</param>
/// <param name="Machine">The name that the machine claims.</param>
/// <param name="Address">The address that the server saw.</param>
internal sealed record Login(string Id, string Machine, string Address, long StartedUnixMs)
{
    private const int IdBytes = 16;

    public string User { get; init; } = "";

    /// <inheritdoc cref="Mvcc.Auth.Caller.AuthRevision"/>
    public long AuthRevision { get; init; }

    /// <summary>0 for a request, and for a session that was denied or revoked.</summary>
    public long ExpiresUnixMs { get; init; }

    public static string IdOf(string token) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)).AsSpan(0, IdBytes));

    public static Login Read(BinaryReader reader) =>
        new(
            Convert.ToHexStringLower(reader.ReadBytes(IdBytes)),
            reader.ReadString(),
            reader.ReadString(),
            reader.Read7BitEncodedInt64()
        )
        {
            User = reader.ReadString(),
            AuthRevision = reader.Read7BitEncodedInt64(),
            ExpiresUnixMs = reader.Read7BitEncodedInt64(),
        };

    /// <summary>The format is compact, because a request travels in a link that people copy.</summary>
    public void Write(BinaryWriter writer)
    {
        writer.Write(Convert.FromHexString(Id));
        writer.Write(Machine);
        writer.Write(Address);
        writer.Write7BitEncodedInt64(StartedUnixMs);
        writer.Write(User);
        writer.Write7BitEncodedInt64(AuthRevision);
        writer.Write7BitEncodedInt64(ExpiresUnixMs);
    }

    public LoginSession Summary() =>
        new()
        {
            Id = Id,
            User = User,
            Machine = Machine,
            Address = Address,
            StartedUnixMs = StartedUnixMs,
            ExpiresUnixMs = ExpiresUnixMs,
        };
}
