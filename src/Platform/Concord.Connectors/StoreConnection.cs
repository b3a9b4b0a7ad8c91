using System.Net.Sockets;

namespace Concord.Connectors;

/// <summary>
/// A connection that is made when it is needed, and made again after a failure. Steps run one after the other, because
/// the answers of some stores only come in order.
/// </summary>
/// <param name="scheme">The URL scheme of this kind of store, without the "s" for TLS.</param>
/// <param name="address">The address for messages, without the password.</param>
/// <param name="explain">Explains errors of this kind of store; null for all others.</param>
/// <param name="stepLimit">Replaces <see cref="TimeLimit"/>.</param>
internal sealed class StoreConnection<TClient>(
    string scheme,
    string address,
    Func<CancellationToken, Task<TClient>> connect,
    Func<Exception, MirrorException?> explain,
    TimeSpan? stepLimit = null
) : IAsyncDisposable
    where TClient : class, IAsyncDisposable
{
    /// <summary>The timeout of one step. A slower store counts as unavailable.</summary>
    public static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _turn = new(1);
    private readonly TimeSpan _stepLimit = stepLimit ?? TimeLimit;
    private TClient? _client;

    /// <summary>
    /// Runs a step that only reads. Many stores close connections that are silent for a while, so a connection from an
    /// earlier step may be replaced without an error.  <inheritdoc cref="RunAsync"/>
    /// </summary>
    public async Task<T> ReadAsync<T>(Func<TClient, CancellationToken, Task<T>> step, CancellationToken cancellation)
    {
        if (_client is not null)
        {
            try
            {
                return await RunAsync(step, cancellation).ConfigureAwait(false);
            }
            catch (MirrorException lost) when (lost.InnerException is IOException or SocketException)
            {
                // The connection has ended since the last step. If the store is unreachable, the next attempt reports
                // it.
            }
        }

        return await RunAsync(step, cancellation).ConfigureAwait(false);
    }

    /// <exception cref="MirrorException">The step could not be done.</exception>
    public async Task<T> RunAsync<T>(Func<TClient, CancellationToken, Task<T>> step, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeLimit.CancelAfter(_stepLimit);
        try
        {
            _client ??= await connect(timeLimit.Token).ConfigureAwait(false);
            return await step(_client, timeLimit.Token).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            await DisposeAsync().ConfigureAwait(false);
            if (error is OperationCanceledException && cancellation.IsCancellationRequested)
            {
                throw;
            }

            throw explain(error) ?? Explain(error) ?? error;
        }
        finally
        {
            _turn.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        var client = _client;
        _client = null;
        if (client is not null)
        {
            await client.DisposeAsync().ConfigureAwait(false);
        }
    }

    private MirrorException? Explain(Exception error) =>
        error switch
        {
            OperationCanceledException => new(
                $"{address} did not answer within {_stepLimit.TotalSeconds:0} seconds.",
                "Check that it runs, that the servers can reach it, and that the port is right.",
                error
            )
            {
                IsTransient = true,
            },
            EndOfStreamException => new(
                $"{address} has closed the connection.",
                $"Check that it is healthy, and that this is its {scheme} port; {scheme}s:// is for TLS.",
                error
            )
            {
                IsTransient = true,
            },
            SocketException or IOException => new(
                $"{address} cannot be reached: {error.Message.TrimEnd('.')}.",
                $"Check that it runs, and that this is its {scheme} port; {scheme}s:// is for TLS.",
                error
            )
            {
                IsTransient = true,
            },
            _ => null,
        };
}
