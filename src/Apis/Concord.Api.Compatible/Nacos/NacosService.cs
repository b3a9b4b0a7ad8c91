using System.Text.Json;
using Concord.Registry.Model;
using Concord.Registry.Views;

namespace Concord.Api.Compatible.Nacos;

/// <summary>A service as a client names it, and the registrations of its instances.</summary>
/// <param name="Name">As the client has sent it, like <paramref name="Clusters"/>.</param>
internal sealed record NacosService(NacosGroup Group, string Name, string Clusters)
{
    public const string Api = "nacos";
    public const string DefaultCluster = "DEFAULT";

    /// <summary>Nacos' own limit for a service, and more than that for its other names.</summary>
    public const int NameCharactersMax = 512;

    /// <summary>The name in the registry. Other spellings may share it.</summary>
    public string Service { get; } = ForeignIdentity.NameOf(Name + Group.Suffix);

    public string Environment => Group.Space.Environment;

    /// <summary>The scope of an instance is this and its cluster.</summary>
    public string Scope { get; } = $"{Group.Scope}{Name}\n";

    public InstanceQuery Query =>
        InstanceQuery.From(Service, "", [], "", "", [], healthy: false, "").In(Environment, "namespace");

    public static NacosService Of(NacosRequest body, NacosSpaces spaces) =>
        Of(NacosGroup.Of(body.Namespace, body.GroupName, spaces), body.ServiceName, body.Clusters ?? body.Cluster);

    public static NacosService Of(NacosGroup group, string? name, string? clusters) =>
        string.IsNullOrEmpty(name)
            ? throw AdapterErrors.Invalid("The name of the service is missing.", "serviceName", "Name it.")
            : new(
                group,
                RegistryNames.Text(name, NameCharactersMax, "serviceName"),
                RegistryNames.Text(clusters ?? "", NameCharactersMax, "clusters")
            );

    public static string ClusterOf(string? named) => string.IsNullOrEmpty(named) ? DefaultCluster : named;

    public Registration[] RegistrationsOf(NacosInstance?[] batch, RegistryState state)
    {
        var (taken, repeats) = (new HashSet<string>(), new Dictionary<ForeignIdentity, int>());
        return Array.ConvertAll(batch, instance =>
        {
            // Dubbo repeats an address for each protocol of its port.
            var address = IdentityOf(instance).Identity;
            repeats[address] = repeats.GetValueOrDefault(address) + 1;
            var registration = RegistrationOf(instance, state, repeats[address], taken);
            taken.Add(registration.Id);
            return registration;
        });
    }

    /// <param name="ordinal">Counts the entries of a batch that have the same address and cluster.</param>
    /// <param name="taken">The ids of the earlier entries of that batch.</param>
    public Registration RegistrationOf(
        NacosInstance? instance,
        RegistryState state,
        int ordinal = 1,
        IReadOnlySet<string>? taken = null
    )
    {
        var (endpoint, identity) = IdentityOf(instance);
        identity = ordinal == 1 ? identity : identity with { Id = $"{identity.Id}:{ordinal}" };
        var id = identity.IdIn(state, taken);

        // An update has enabled it, and its client still repeats the registration from before that.
        var wasEnabled =
            state.Instance(Service, id) is { Record.Said: InstanceState.Passing } known
            && known.AsSent()?.Enabled == false;
        return new ForeignInstance(Service, id)
        {
            Source = new(Api, JsonSerializer.Serialize(instance!, NacosJson.Default.NacosInstance))
            {
                Scope = identity.Scope,
            },
            Environment = Environment,
            Endpoints = endpoint.Port == 0 ? [] : [endpoint],
            Zone = ClusterOf(instance!.ClusterName) == DefaultCluster ? null : instance.ClusterName,
            Weight = Math.Max(
                instance.Weight > 0 ? 1 : 0,
                (int)Math.Round((instance.Weight ?? 1) * RegistryLimits.WeightDefault)
            ),
            Metadata = instance.Metadata ?? [],
            State =
                instance.Enabled == false && !wasEnabled ? InstanceState.Draining
                : instance.Healthy == false ? InstanceState.Critical
                : InstanceState.Passing,
        }.ToRegistration() with
        {
            KeepsDrain = true,
        };
    }

    /// <summary>As in Nacos 2, a client need not repeat the cluster of its registration.</summary>
    public RegistryInstance? Find(NacosInstance? instance, RegistryState state)
    {
        var (endpoint, identity) = IdentityOf(instance);
        return identity.FindIn(state)
            ?? (ClusterOf(instance!.ClusterName) == DefaultCluster ? state.Instances(Service) : []).FirstOrDefault(
                one =>
                    one.Record.Source?.Api == Api
                    && Group.Has(one, Scope)
                    && one.MainEndpoint()?.Authority == endpoint.Authority
            );
    }

    private (InstanceEndpoint Endpoint, ForeignIdentity Identity) IdentityOf(NacosInstance? instance)
    {
        if (instance is not { Port: { } port } || !double.IsFinite(instance.Weight ?? 1))
        {
            throw AdapterErrors.Invalid("The instance is missing or not valid.", "instance", "Give its ip and port.");
        }

        // Dubbo registers its consumers with the port 0.
        var scheme = instance.Metadata?.GetValueOrDefault("secure") == "true" ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
        var endpoint = InstanceEndpoint.From("", scheme, instance.Ip ?? "", port == 0 ? 1 : port, "instance") with
        {
            Port = port,
        };
        var id = $"{endpoint.Authority}@{Environment}".TrimEnd('@');
        return (endpoint, new(Api, Service, id, Environment, Scope + ClusterOf(instance.ClusterName)));
    }
}
