using Concord.Mvcc;

namespace Concord.Store;

/// <summary>
/// Checks a put of a client. The server decodes some values, and the quota does not cover that memory.
/// </summary>
/// <exception cref="Concord.Store.StoreException">There is no room for the decoded value.</exception>
public delegate void PutCheck(PutOperation put);
