namespace Concord.EtcdBackend.Bolt;

/// <summary>The file is no bbolt file or is damaged. The message names the problem and its place.</summary>
public sealed class BoltFormatException(string message) : FormatException(message);
