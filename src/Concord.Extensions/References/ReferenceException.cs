namespace Concord.Extensions.References;

/// <summary>A reference cannot be resolved. The message has no secret, so it may be logged and reported.</summary>
internal sealed class ReferenceException(string message) : InvalidOperationException(message);
