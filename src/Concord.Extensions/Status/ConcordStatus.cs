using Concord.Extensions.Live;

namespace Concord.Extensions;

/// <summary>
/// The state of this service's configuration, for its own pages and health checks. It is a singleton of the host.
/// </summary>
public sealed class ConcordStatus
{
    private readonly LiveOptionsValidator _validator;

    internal ConcordStatus(LiveOptionsValidator validator) => _validator = validator;

    /// <summary>One entry per configuration source; empty if there is none or it is switched off.</summary>
    public IReadOnlyList<ConcordViewStatus> Views
    {
        get
        {
            _validator.Attach();
            return [.. _validator.Followers.Select(ConcordViewStatus.Of)];
        }
    }
}
