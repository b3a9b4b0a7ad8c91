using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Concord.Admission;
using Concord.Http.Calls;
using Concord.Resp;
using Concord.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Api.Redis;

/// <summary>
/// One connection, from its first byte to its end. It reads commands, answers them in their order, and passes on the
/// messages about releases.
/// </summary>
internal sealed class RedisConnection : IDisposable
{
    /// <summary>
    /// A client that has not signed in by then is disconnected. The port for clients waits for the same time for a
    /// first request.
    /// </summary>
    private static readonly TimeSpan SignInTimeMax = TimeSpan.FromSeconds(130);

    /// <summary>
    /// A client that has closed its side may still read, as netcat does, so its sign-in gets this time. Without a
    /// limit, a pipeline of wrong passwords would keep the place of a closed connection for an hour.
    /// </summary>
    private static readonly TimeSpan SignInAfterCloseMax = TimeSpan.FromSeconds(2);

    /// <summary>Bytes that are read together: about a hundred commands of a pipeline.</summary>
    private const int PieceBytes = 4 * 1024;

    /// <summary>A command with more arguments is counted before it runs. Others need too little memory.</summary>
    private const int FewArguments = 256;

    /// <summary>What a command may keep for each argument while it waits for its client.</summary>
    private const int ArgumentBytes = 16;

    /// <summary>
    /// A host that vanishes does not close its connections. After this many seconds of silence, the operating system
    /// checks whether the host is still there.
    /// </summary>
    private const int KeepAliveSeconds = 300;

    private readonly ConnectionContext _connection;
    private readonly RedisPort _redisPort;
    private readonly PipeReader _input;
    private readonly Outbox _outbox;
    private readonly RedisSession _session;
    private readonly RequestMemory _share;
    private readonly CancellationTokenSource _gone = new();

    /// <summary>The client has signed in, or it has sent a command and access is not checked.</summary>
    private bool _isKnown;

    /// <summary>What the session held when it was last counted.</summary>
    private long _countedBytes;

    private RedisConnection(ConnectionContext connection, RedisPort redisPort)
    {
        (_connection, _redisPort, _input) = (connection, redisPort, connection.Transport.Input);
        var address = ClientAddress.Of((connection.RemoteEndPoint as IPEndPoint)?.Address);
        _outbox = new(
            _input,
            connection.Transport.Output,
            redisPort.Time,
            redisPort.Input,
            redisPort.Memory.Open(address)
        );
        var caller = new RedisCaller(
            redisPort.Callers,
            address,
            connection.Features.Get<ITlsConnectionFeature>()?.ClientCertificate
        );
        _share = new(redisPort.Memory, address);
        _session = new(redisPort, caller, _outbox, connection.Transport.Output, connection.ConnectionClosed)
        {
            Gone = _gone.Token,
        };
    }

    public static async Task RunAsync(ConnectionContext connection, RedisPort redisPort)
    {
        connection.Features.Get<IConnectionSocketFeature>()?.Socket.KeepAlive(KeepAliveSeconds);
        using var one = new RedisConnection(connection, redisPort);
        redisPort.Enter(one._session);
        using var stopping = connection
            .Features.Get<IConnectionLifetimeNotificationFeature>()
            ?.ConnectionClosedRequested.Register(one._outbox.End);
        try
        {
            await one.RunAsync().ConfigureAwait(false);
        }
        catch (Exception gone) when (gone is IOException or ConnectionAbortedException or OperationCanceledException)
        {
            // The client has left, or was silent for too long. It cannot get an error.
        }
        catch (TimeoutException)
        {
            redisPort.Log.TookNothing(connection.RemoteEndPoint?.ToString() ?? "?");
            connection.Abort(new ConnectionAbortedException("The client did not read its answers."));
        }
        catch (InsufficientMemoryException)
        {
            one.LogNoMemory();
            connection.Abort(new ConnectionAbortedException("There is no room for the unread answers."));
        }
        catch (Exception fault)
        {
            // An answer may be half written, so the client could not understand what follows.
            redisPort.Log.ServingFailed(fault, connection.RemoteEndPoint?.ToString() ?? "?");
            connection.Abort(new ConnectionAbortedException("The server failed."));
        }
        finally
        {
            redisPort.Leave(one._session);
        }
    }

    public void Dispose()
    {
        _session.EndAnswer();
        _session.Close();
        _outbox.Drop();
        _share.Dispose();
        _gone.Dispose();
    }

    private async Task RunAsync()
    {
        using var commands = new CommandReader
        {
            Limits = _session.Refusal is null ? CommandLimits.Readers : CommandLimits.BeforeSignIn,
        };
        using var closing = _connection.ConnectionClosed.Register(() => _gone.CancelAfter(SignInAfterCloseMax));
        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(_gone.Token);
        timeLimit.CancelAfter(SignInTimeMax);
        await _redisPort.WaitUntilReadyAsync(timeLimit.Token).ConfigureAwait(false);
        while (!_session.IsOver && !_outbox.IsOver)
        {
            var result = await _input
                .ReadAsync(_isKnown ? CancellationToken.None : timeLimit.Token)
                .ConfigureAwait(false);
            _outbox.BeginTurn();
            var isBroken = !await TryAnswerAsync(commands, result.Buffer, timeLimit.Token).ConfigureAwait(false);
            _input.AdvanceTo(result.Buffer.End);
            if (_outbox.HasNotices)
            {
                await _outbox.WriteNoticesAsync(_session.Reply, _session.Subscriptions.Count > 0).ConfigureAwait(false);
            }

            await _outbox.FlushAsync().ConfigureAwait(false);
            if (result.IsCompleted || isBroken)
            {
                return;
            }
        }
    }

    /// <summary>False if the bytes are not valid commands.</summary>
    /// <param name="signInLimit">Ends the connection if the client has not signed in yet.</param>
    private async ValueTask<bool> TryAnswerAsync(
        CommandReader commands,
        ReadOnlySequence<byte> bytes,
        CancellationToken signInLimit
    )
    {
        try
        {
            while (!bytes.IsEmpty && !_session.IsOver && !_outbox.IsOver)
            {
                var piece = bytes.Slice(0, Math.Min(bytes.Length, PieceBytes));
                bytes = bytes.Slice(piece.End);
                commands.Append(piece);
                while (!_session.IsOver && !_outbox.IsOver && commands.TryRead())
                {
                    if (!_isKnown)
                    {
                        signInLimit.ThrowIfCancellationRequested();
                    }

                    // One piece can hold a whole transaction. Its commands take twenty times their size while it waits.
                    var hasGrown = _session.HeldBytes > _countedBytes + MemoryBudget.BytesPerCall;
                    if ((hasGrown || commands.Count > FewArguments) && !TryHold(commands))
                    {
                        return false;
                    }

                    await AnswerAsync(commands).ConfigureAwait(false);
                    await _outbox.MakeRoomAsync().ConfigureAwait(false);
                }

                if (!TryHold(commands))
                {
                    return false;
                }

                // Empty lines take time too, although they are no commands.
                await _outbox.MakeRoomAsync().ConfigureAwait(false);
            }

            return true;
        }
        catch (RespProtocolException error)
        {
            _session.Reply.Error($"ERR Protocol error: {error.Message}");
            return false;
        }
    }

    /// <summary>Counts what the client has sent. Without room, it writes the refusal and returns false.</summary>
    private bool TryHold(CommandReader commands)
    {
        _countedBytes = _session.HeldBytes;
        if (_share.TryHold(commands.Held + ((long)ArgumentBytes * commands.Count) + _countedBytes))
        {
            return true;
        }

        LogNoMemory();
        _session.Reply.Error(RedisSession.NoMemory);
        return false;
    }

    private void LogNoMemory() =>
        _redisPort.Log.NoMemory(
            _connection.RemoteEndPoint?.ToString() ?? "?",
            _redisPort.Memory.Used,
            _redisPort.Memory.Limit
        );

    private async ValueTask AnswerAsync(CommandReader commands)
    {
        var answer = _session.RunAsync(new(commands));
        if (!answer.IsCompletedSuccessfully)
        {
            await answer.ConfigureAwait(false);
        }

        _session.EndAnswer();
        var isWelcome = _session.Refusal is null;
        commands.Limits = isWelcome ? CommandLimits.Readers : CommandLimits.BeforeSignIn;
        if (isWelcome && !_isKnown)
        {
            // Until now, another connection could have been given its place.
            _isKnown = true;
            _connection.Features.Get<ConnectionSlot>()?.Spoke();
        }
    }
}

internal static class SocketKeepAlive
{
    public static void KeepAlive(this Socket socket, int seconds)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, seconds);
    }
}
