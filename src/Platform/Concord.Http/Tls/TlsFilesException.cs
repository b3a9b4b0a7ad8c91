namespace Concord.Http.Tls;

/// <summary>A file with certificates or keys cannot be used. The message has the setting and the file.</summary>
public sealed class TlsFilesException(string flag, string file, string problem)
    : Exception($"{flag} '{file}': {problem}");
