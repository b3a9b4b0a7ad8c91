using System.IO.Pipelines;
using System.Net;
using Concord.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Gateway.Admission;

/// <summary>
/// A request in the form of a connection, so that a <see cref="ConnectionLimit"/> can count and end it.
/// </summary>
internal sealed class AdmittedRequest(EndPoint? sender, Action abort) : ConnectionContext
{
    private readonly Lock _gate = new();
    private volatile Action? _abort = abort;

    public bool HasEnded => _abort is null;

    public override EndPoint? RemoteEndPoint { get; set; } = sender;

    public override IFeatureCollection Features { get; } = new FeatureCollection(1);

    public override string ConnectionId { get; set; } = "";

    public override IDictionary<object, object?> Items { get; set; } = null!;

    public override IDuplexPipe Transport { get; set; } = null!;

    public override void Abort(ConnectionAbortedException abortReason)
    {
        lock (_gate)
        {
            _abort?.Invoke();
        }
    }

    /// <summary>Frees the place. A later abort does nothing, because it would hit the next request.</summary>
    public void End()
    {
        lock (_gate)
        {
            _abort = null;
        }

        Features.Get<ConnectionSlot>()?.Leave();
    }
}
