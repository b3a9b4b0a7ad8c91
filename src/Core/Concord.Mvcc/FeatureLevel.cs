namespace Concord.Mvcc;

/// <summary>
/// The release that introduced a kind of data. Each level includes those before it. The numbers are stored, and a
/// program refuses a level that it does not know.
/// </summary>
public enum FeatureLevel : byte
{
    Third = 0,
    Fourth = 1,
    Fifth = 2,
    Sixth = 3,
}
