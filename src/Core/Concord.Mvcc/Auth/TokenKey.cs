namespace Concord.Mvcc.Auth;

/// <summary>The secret with which the members sign and check tokens.</summary>
/// <param name="Number">Increases with each new key and is never used twice.</param>
/// <param name="MadeUnixSeconds">The time of creation, by the clock of the member that made it. It determines when the
/// next key is due.</param>
public sealed record TokenKey(long Number, ReadOnlyMemory<byte> Secret, long MadeUnixSeconds);
