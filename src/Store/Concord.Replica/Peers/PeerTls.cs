using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;

namespace Concord.Replica.Peers;

/// <summary>
/// TLS between members. Each member presents its certificate, and with <c>--peer-client-cert-auth</c> it requires one
/// from the other. The calls block, and the stream's timeouts apply.
/// </summary>
/// <param name="forConnect">Returns the settings for a handshake with the named host. It is called for each handshake,
/// so that new certificates are used.</param>
/// <param name="forAccept">Returns the settings for the accepting side. Its argument is the other's address, for the
/// log.</param>
internal sealed class PeerTls(
    Func<string, SslClientAuthenticationOptions> forConnect,
    Func<string, SslServerAuthenticationOptions> forAccept
)
{
    /// <summary>One processor stays free for the replica and its clients.</summary>
    private readonly LongHandshakes _accepting = new(new(Math.Max(1, Environment.ProcessorCount - 1)));

    /// <inheritdoc cref="HandshakeTurns.DropClosed"/>
    public void DropClosed() => _accepting.Turns.DropClosed();

    /// <summary>The handshake of the connecting side.</summary>
    /// <exception cref="AuthenticationException">The other member's certificate is not trusted.</exception>
    public Stream Connect(Stream stream, string host)
    {
        var secure = new SslStream(stream, leaveInnerStreamOpen: false);
        try
        {
            secure.AuthenticateAsClient(forConnect(host));
            return secure;
        }
        catch (Exception error) when (IsUnexpected(error))
        {
            secure.Dispose();
            throw new AuthenticationException(error.Message, error);
        }
        catch
        {
            secure.Dispose();
            throw;
        }
    }

    /// <summary>The handshake of the accepting side.</summary>
    /// <exception cref="AuthenticationException">The other member's certificate is missing or not trusted.</exception>
    public Stream Accept(Socket socket, string address)
    {
        var stream = _accepting.Begin(socket);
        var secure = new SslStream(stream, leaveInnerStreamOpen: false);
        try
        {
            secure.AuthenticateAsServer(forAccept(address));
            return secure;
        }
        catch (Exception error) when (IsUnexpected(error))
        {
            secure.Dispose();
            throw new AuthenticationException(error.Message, error);
        }
        catch
        {
            secure.Dispose();
            throw;
        }
        finally
        {
            stream.EndHandshake();
        }
    }

    /// <summary>
    /// The library passes on whatever its parsers throw for a malformed certificate. Anybody can send one, and an
    /// exception that the thread of a connection does not expect ends the process.
    /// </summary>
    private static bool IsUnexpected(Exception error) =>
        error is not (AuthenticationException or IOException or ObjectDisposedException or OutOfMemoryException);
}
