using System.Text.Json;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Publishing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Installing;

/// <summary>
/// Tests the model of an Aspire application with a server. It starts no containers, because they need an engine.
/// </summary>
public sealed class AspireTests
{
    [Fact]
    public void A_server_is_a_container_with_its_data_in_a_volume()
    {
        var builder = DistributedApplication.CreateBuilder();
        var concord = builder.AddConcord("configuration", port: 12379).WithDataVolume();

        Assert.True(concord.Resource.TryGetContainerImageName(out var image));
        Assert.Matches(@"^concord-server:\d+\.\d+\.\d+", image);
        var endpoint = Assert.Single(concord.Resource.Annotations.OfType<EndpointAnnotation>());
        Assert.Equal((12379, 2379, "http"), (endpoint.Port, endpoint.TargetPort, endpoint.UriScheme));
        var volume = Assert.Single(concord.Resource.Annotations.OfType<ContainerMountAnnotation>());
        Assert.Equal((ContainerMountType.Volume, "/app/data", false), (volume.Type, volume.Target, volume.IsReadOnly));
        Assert.EndsWith("-configuration-data", volume.Source, StringComparison.Ordinal);
        // A service that waits for the server waits for its answer.
        Assert.Single(concord.Resource.Annotations.OfType<HealthCheckAnnotation>());
    }

    [Fact]
    public async Task A_service_that_refers_to_it_finds_its_address_where_the_client_looks()
    {
        var builder = DistributedApplication.CreateBuilder();
        var concord = builder
            .AddConcord("configuration")
            .WithEndpoint("http", endpoint => endpoint.AllocatedEndpoint = new(endpoint, "localhost", 12379));
        var service = builder.AddExecutable("orders", "orders", ".").WithReference(concord);

        var started = await ExecutionConfigurationBuilder
            .Create(service.Resource)
            .WithEnvironmentVariablesConfig()
            .BuildAsync(builder.ExecutionContext, NullLogger.Instance, TestContext.Current.CancellationToken);

        var address = KeyValuePair.Create("CONCORD_ENDPOINTS", "http://localhost:12379");
        Assert.Contains(address, started.EnvironmentVariables);
    }

    [Theory]
    [InlineData(DistributedApplicationOperation.Run, true)]
    [InlineData(DistributedApplicationOperation.Publish, false)]
    public async Task Only_a_local_run_has_no_users(DistributedApplicationOperation operation, bool isOpen)
    {
        var concord = DistributedApplication.CreateBuilder().AddConcord("configuration");

        var started = await ExecutionConfigurationBuilder
            .Create(concord.Resource)
            .WithEnvironmentVariablesConfig()
            .BuildAsync(new(operation), NullLogger.Instance, TestContext.Current.CancellationToken);

        Assert.Equal(isOpen, started.EnvironmentVariables.Contains(new("CONCORD_ALLOW_ANONYMOUS", "true")));
    }

    /// <summary>Tests the manifest that Aspire gives to deployment tools.</summary>
    [Fact]
    public async Task The_published_application_has_the_image_the_volume_and_the_port()
    {
        var builder = DistributedApplication.CreateBuilder();
        var concord = builder.AddConcord("configuration").WithDataVolume("settings");
        using var text = new MemoryStream();
        await using (var writer = new Utf8JsonWriter(text))
        {
            var publish = new DistributedApplicationExecutionContext(DistributedApplicationOperation.Publish);
            writer.WriteStartObject();
            await new ManifestPublishingContext(
                publish,
                "manifest.json",
                writer,
                TestContext.Current.CancellationToken
            ).WriteContainerAsync(concord.Resource);
            writer.WriteEndObject();
        }

        var manifest = JsonElement.Parse(text.ToArray());
        Assert.StartsWith("concord-server:", manifest.GetProperty("image").GetString(), StringComparison.Ordinal);
        var volume = manifest.GetProperty("volumes")[0];
        Assert.Equal("settings", volume.GetProperty("name").GetString());
        Assert.Equal("/app/data", volume.GetProperty("target").GetString());
        Assert.Equal(2379, manifest.GetProperty("bindings").GetProperty("http").GetProperty("targetPort").GetInt32());
    }
}
