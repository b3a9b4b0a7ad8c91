using Grpc.Net.Client.Balancer;
using Microsoft.Extensions.Logging;

namespace Concord.Extensions.Balancing.Grpc;

/// <summary>Keeps a connection to every address. The pool chooses among the addresses that are connected.</summary>
internal sealed class ConcordBalancer(IChannelControlHelper controller, ILoggerFactory loggerFactory)
    : SubchannelsLoadBalancer(controller, loggerFactory)
{
    protected override SubchannelPicker CreatePicker(IReadOnlyList<Subchannel> readySubchannels) =>
        new ConcordPicker(readySubchannels);
}

/// <summary>Creates the <see cref="ConcordBalancer"/>s for <see cref="ConcordResolver"/>.</summary>
internal sealed class ConcordBalancerFactory : LoadBalancerFactory
{
    public const string PolicyName = "concord";

    public override string Name => PolicyName;

    public override LoadBalancer Create(LoadBalancerOptions options) =>
        new ConcordBalancer(options.Controller, options.LoggerFactory);
}
