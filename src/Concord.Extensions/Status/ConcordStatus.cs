using Concord.Extensions.Live;

namespace Concord.Extensions;

/// <summary>
/// The state of this service's configuration, for its own pages and health checks. It is a singleton of the host.
/// </summary>
public sealed class ConcordStatus
{
    private readonly LiveOptionsValidator _judge;

    internal ConcordStatus(LiveOptionsValidator judge) => _judge = judge;

    /// <summary>One entry per configuration source; empty if there is none or it is switched off.</summary>
    public IReadOnlyList<ConcordViewStatus> Views
    {
        get
        {
            _judge.Attach();
            return [.. _judge.Followers.Select(ConcordViewStatus.Of)];
        }
    }
}
