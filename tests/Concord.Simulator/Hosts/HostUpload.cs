using Concord.Replica.Peers;
using Concord.Simulator.Runs;

namespace Concord.Simulator.Hosts;

/// <summary>
/// Takes the steps of the real <see cref="SnapshotUpload"/> in events, as a thread of <see cref="SocketTransport"/>
/// does with blocking calls.
/// </summary>
internal sealed class HostUpload(HostProcess process, HostTransport transport, SnapshotUpload upload)
{
    private HostConnection? _connection;

    private Simulation World => process.World;

    public void Start()
    {
        World.Figures.SnapshotsSent++;
        upload.Stop.UnsafeRegister(_ => _connection?.Dispose(), null);
        process.After(process.Host.TurnDelay(), Begin);
    }

    private void Begin()
    {
        try
        {
            upload.Stop.ThrowIfCancellationRequested();

            // A simulated member has one address.
            _connection = transport.Open(upload.Begin()[0], upload.Hello, _ => Offer(_connection!));
            _connection.Ended = Fail;
        }
        catch (Exception error) when (SnapshotUpload.IsExpected(error))
        {
            Fail(error);
        }
    }

    private void Offer(HostConnection connection)
    {
        var frame = World.Wire.Empty();
        upload.WriteOffer(frame);
        connection.Send(frame);
        connection.Received = reader =>
        {
            if (!upload.ReadAnswer(reader))
            {
                End(connection);
                return;
            }

            World.Figures.SnapshotsContinued += upload.Known > 0 ? 1 : 0;
            connection.Received = last =>
            {
                upload.ReadConfirmation(last);
                End(connection);
            };
            SendNext(connection);
        };
    }

    private void SendNext(HostConnection connection)
    {
        if (connection.IsClosed)
        {
            return;
        }

        try
        {
            var frame = World.Wire.Empty();
            bool isMore = upload.WriteNext(frame);
            connection.Send(frame);
            if (isMore)
            {
                process.After(upload.Pause, () => SendNext(connection));
            }
        }
        catch (Exception error) when (SnapshotUpload.IsExpected(error))
        {
            connection.Close(error);
        }
    }

    private void End(HostConnection connection)
    {
        connection.Ended = _ => upload.Dispose();
        connection.Dispose();
    }

    private void Fail(Exception error)
    {
        if (upload.Fail(error) is { } pause)
        {
            process.After(pause, Begin);
        }
        else
        {
            upload.Dispose();
        }
    }
}
