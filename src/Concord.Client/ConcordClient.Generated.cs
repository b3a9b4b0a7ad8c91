using Etcd = Concord.Protocol.Etcd;
using V1 = Concord.Protocol.V1;

namespace Concord.Client;

// The generated gRPC clients that Concord's own programs call. They fail over like the public ones.
public sealed partial class ConcordClient
{
    internal Etcd.Auth.AuthClient Auth => new(Invoker);

    internal Etcd.Cluster.ClusterClient EtcdCluster => new(Invoker);

    internal Etcd.Maintenance.MaintenanceClient Maintenance => new(Invoker);

    internal V1.BulkConfigs.BulkConfigsClient Bulk => new(Invoker);

    internal V1.Cluster.ClusterClient Cluster => new(Invoker);

    internal V1.ConfigEnvironments.ConfigEnvironmentsClient Environments => new(Invoker);

    internal V1.Flags.FlagsClient Flags => new(Invoker);

    internal V1.Gossip.GossipClient Gossip => new(Invoker);

    internal V1.Identities.IdentitiesClient Identities => new(Invoker);

    internal V1.SecretKeys.SecretKeysClient SecretKeys => new(Invoker);
}
