namespace Concord.Resp;

/// <summary>
/// The other side does not speak the protocol, or asks for more than is allowed. The following bytes cannot be parsed.
/// </summary>
/// <param name="message">The message. It uses the text of Redis if Redis has one for this error.</param>
public sealed class RespProtocolException(string message) : Exception(message);
