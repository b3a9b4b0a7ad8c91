using Concord.Client.Balancing;
using Concord.Client.Balancing.Following;

namespace Concord.Extensions.Balancing.Http;

/// <summary>How the calls of one <see cref="HttpClient"/> find their instances.</summary>
public sealed class ConcordHttpBalancingOptions
{
    /// <summary>
    /// Returns the service that an address means. Null: the request goes to the address itself. Default: the host name,
    /// see <see cref="PoolTarget.Of"/>. For a client that also calls other hosts: <c>uri => uri.Host.Contains('.') ?
    /// null : PoolTarget.Of(uri)</c>.
    /// </summary>
    public Func<Uri, PoolTarget?> Target { get; set; } = PoolTarget.Of;

    /// <summary>
    /// Calls with the same key go to the same instance if the policy uses hashes (see <see cref="StableHash"/>), and to
    /// the same share of a traffic split. Null: calls go to any instance, and <c>splitBy</c> of the split decides about
    /// the share. The key of a single request
    /// (<see cref="BalancedRequests.SetBalancingKey(HttpRequestMessage, string)"/>) overrides this one.
    /// </summary>
    public Func<HttpRequestMessage, ulong?>? Key { get; set; }

    /// <summary>Returns the name of the split that a request asks for. Null: the shares decide.</summary>
    public Func<HttpRequestMessage, string?>? Split { get; set; }

    /// <summary>
    /// Sends the service's name as host, instead of the instance's address. With https, the certificate must be valid
    /// for that name. Instances that are registered by IP address usually have a certificate for their service.
    /// </summary>
    public bool UseServiceNameAsHost { get; set; }
}
