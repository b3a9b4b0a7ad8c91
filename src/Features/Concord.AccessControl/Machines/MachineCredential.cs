using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Mvcc.Auth;

namespace Concord.AccessControl.Machines;

/// <summary>
/// How a token or a trust rule is checked. It is stored where other users have their password hash. So it changes
/// atomically with its user, is in every backup, and cannot be read as a key.
/// </summary>
internal sealed record MachineCredential(string CreatedBy, long CreatedUnixMs)
{
    private const string Version = "$concord-machine$1$";

    /// <summary>Null for a trust rule, and for a token whose expiry has been committed.</summary>
    public byte[]? TokenHash { get; init; }

    /// <summary>0 for never.</summary>
    public long ExpiresUnixMs { get; init; }

    public TrustedIssuer? Trust { get; init; }

    /// <summary>Null for all other users, whatever their names are.</summary>
    public static MachineCredential? Of(AuthUser user) =>
        user.HasNoPassword && user.PasswordHash.StartsWith(Version, StringComparison.Ordinal)
            ? JsonSerializer.Deserialize(
                user.PasswordHash.AsSpan(Version.Length),
                MachineJson.Default.MachineCredential
            )
            : null;

    public bool IsExpiredAt(long unixMs) => ExpiresUnixMs > 0 && unixMs >= ExpiresUnixMs;

    public IEnumerable<AuthChange> ToAdd(string user, IEnumerable<string> roles) =>
        [
            new AddUser(user, Version + JsonSerializer.Serialize(this, MachineJson.Default.MachineCredential), true),
            .. roles.Select(role => new GrantRole(user, role)),
        ];
}

[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(MachineCredential))]
internal sealed partial class MachineJson : JsonSerializerContext;
