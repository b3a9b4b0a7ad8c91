using Concord.Server.CommandLine;
using Concord.Server.Hosting;
using Concord.Tests.Rules;
using k8s;
using k8s.Models;

namespace Concord.Tests.Installing;

/// <summary>
/// Checks the manifests in deploy/kubernetes without a cluster. It finds fields that Kubernetes does not have, and
/// names that refer to nothing.
/// </summary>
public sealed class ManifestTests
{
    public static TheoryData<string> Files() => ["single.yaml", "cluster.yaml"];

    [Theory]
    [MemberData(nameof(Files))]
    public void Every_field_is_one_of_Kubernetes(string file) => Assert.NotEmpty(Read(file));

    [Theory]
    [MemberData(nameof(Files))]
    public void Services_budgets_and_policies_find_the_servers(string file)
    {
        var all = Read(file);
        var set = all.OfType<V1StatefulSet>().Single();
        var labels = set.Spec.Template.Metadata.Labels;
        IDictionary<string, string>[] selectors =
        [
            set.Spec.Selector.MatchLabels,
            .. all.OfType<V1Service>().Select(service => service.Spec.Selector),
            .. all.OfType<V1PodDisruptionBudget>().Select(budget => budget.Spec.Selector.MatchLabels),
            .. all.OfType<V1NetworkPolicy>().Select(policy => policy.Spec.PodSelector.MatchLabels),
        ];

        Assert.All(selectors, selector => Assert.Equal(labels, selector));
        Assert.Contains(set.Spec.ServiceName, all.OfType<V1Service>().Select(service => service.Metadata.Name));
        var container = set.Spec.Template.Spec.Containers.Single();
        var ports = container.Ports.Select(port => port.Name).ToList();
        V1Probe[] probes = [container.StartupProbe, container.LivenessProbe, container.ReadinessProbe];
        var used = all.OfType<V1Service>()
            .SelectMany(service => service.Spec.Ports)
            .Select(port => port.TargetPort)
            .Concat(probes.Select(probe => probe.HttpGet.Port));
        Assert.All(used, port => Assert.Contains(port.Value, ports));
        var volumes = set
            .Spec.VolumeClaimTemplates.Select(claim => claim.Metadata.Name)
            .Concat(set.Spec.Template.Spec.Volumes.Select(volume => volume.Name));
        Assert.All(container.VolumeMounts, mount => Assert.Contains(mount.Name, volumes));
    }

    [Theory]
    [MemberData(nameof(Files))]
    public void The_environment_is_what_the_server_understands(string file)
    {
        var set = Read(file).OfType<V1StatefulSet>().Single();
        // The values that Kubernetes fills in for the first member.
        var variables = new Dictionary<string, string> { ["CONCORD_NAME"] = $"{set.Metadata.Name}-0" };
        var given = set.Spec.Template.Spec.Containers.Single().Env.Where(variable => variable.Value is not null);
        foreach (var variable in given)
        {
            variables[variable.Name] = variable.Value.Replace(
                "$(CONCORD_NAME)",
                variables["CONCORD_NAME"],
                StringComparison.Ordinal
            );
        }

        var none = new Dictionary<string, string>();
        var (options, problems) = ServerOptionsReader.Read(none, variables.GetValueOrDefault);

        Assert.Empty(problems);
        Assert.Empty(ServerOptionsReader.Misspelt(variables.Keys));
        Assert.Equal(set.Spec.Replicas, options.InitialCluster.Count);
        Assert.True(options.FoundsWithRoot);
        Assert.False(options.AllowsAnonymous);
        ExposureCheck.RequireProtectedAddresses(options);
    }

    [Theory]
    [InlineData("deploy/kubernetes/cluster.yaml")]
    [InlineData("docs/start/install.md")]
    public void The_recommended_endpoints_are_reachable_without_a_quorum(string page)
    {
        var all = Read("cluster.yaml");
        var set = all.OfType<V1StatefulSet>().Single();
        var service = all.OfType<V1Service>().Single(one => one.Spec.PublishNotReadyAddresses == true);
        var port = service.Spec.Ports.Single(one => one.Name == "client").Port;
        var members = Enumerable
            .Range(0, set.Spec.Replicas!.Value)
            .Select(i => $"http://{set.Metadata.Name}-{i}.{service.Metadata.Name}:{port}");

        Assert.Contains(
            $"CONCORD_ENDPOINTS={string.Join(',', members)}",
            Repository.Read(page),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Three_members_survive_the_loss_of_a_node()
    {
        var all = Read("cluster.yaml");
        var set = all.OfType<V1StatefulSet>().Single();

        Assert.Equal(3, set.Spec.Replicas);
        var apart = set.Spec.Template.Spec.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution;
        Assert.Contains(apart, term => term.TopologyKey == "kubernetes.io/hostname");
        Assert.Equal("1", all.OfType<V1PodDisruptionBudget>().Single().Spec.MaxUnavailable.Value);
        // The members need each other's addresses to become ready.
        var members = all.OfType<V1Service>().Single(service => service.Metadata.Name == set.Spec.ServiceName);
        Assert.True(members.Spec.PublishNotReadyAddresses);
        Assert.Equal("Parallel", set.Spec.PodManagementPolicy);
    }

    private static List<object> Read(string file) =>
        KubernetesYaml.LoadAllFromString(Repository.Read($"deploy/kubernetes/{file}"), strict: true);
}
