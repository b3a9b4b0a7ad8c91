using System.Runtime.CompilerServices;

namespace Concord.Server.Hosting;

/// <summary>
/// Loads the types of logging, gRPC and metrics on a second processor. Most of a start is the loading of types, and
/// that processor has no other work until the options are read.
/// </summary>
internal static class Preloading
{
    public static void Begin()
    {
        if (Environment.ProcessorCount > 1)
        {
            new Thread(Load) { IsBackground = true, Name = "concord preload" }.Start();
        }
    }

    private static void Load()
    {
        LoggerFactory.Create(static _ => { }).Dispose();
        Type[] types =
        [
            typeof(Protocol.V1.Cluster),
            typeof(Protocol.V1.Configs),
            typeof(Protocol.V1.Gossip),
            typeof(Protocol.V1.Regions),
            typeof(Protocol.V1.Registry),
            typeof(Protocol.Etcd.KV),
            typeof(Protocol.Etcd.Watch),
            typeof(Protocol.Etcd.Lease),
            typeof(Protocol.Etcd.Cluster),
            typeof(Protocol.Etcd.Maintenance),
            typeof(Protocol.Etcd.Auth),
            typeof(Protocol.Etcd.Election),
            typeof(Protocol.Etcd.Lock),
            // It compiles regular expressions. The first flush of the log would wait for that.
            typeof(Prometheus.Collector),
        ];
        foreach (var type in types)
        {
            RuntimeHelpers.RunClassConstructor(type.TypeHandle);
        }
    }
}
