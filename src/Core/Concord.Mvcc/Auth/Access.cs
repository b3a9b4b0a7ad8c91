namespace Concord.Mvcc.Auth;

/// <summary>The kinds of access to keys.</summary>
[Flags]
public enum Access : byte
{
    None = 0,
    Read = 1,
    Write = 2,
    ReadWrite = Read | Write,
}
