using System.Reflection;
using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>Concord among the resources of an Aspire application.</summary>
public static class ConcordBuilderExtensions
{
    /// <summary>This is the data directory of the container image.</summary>
    private const string DataDirectory = "/app/data";

    private const int Port = 2379;

    /// <summary>
    /// Adds a Concord server. Give it to a service with <c>WithReference(concord)</c>; there
    /// <c>builder.AddConcord()</c> finds it.
    /// </summary>
    /// <remarks>
    /// The image is <c>concord-server</c> in the version of this package; <c>WithImageRegistry</c> and
    /// <c>WithImageTag</c> change that. On the developer's machine the server has no users. When it is published, it
    /// begins with access control.
    /// </remarks>
    /// <param name="port">The port on this host; any free one if not set.</param>
    public static IResourceBuilder<ConcordResource> AddConcord(
        this IDistributedApplicationBuilder builder,
        [ResourceName] string name,
        int? port = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder
            .AddResource(new ConcordResource(name))
            .WithImage("concord-server", Version)
            .WithHttpEndpoint(port, Port, ConcordResource.EndpointName)
            .WithEnvironment(static context =>
            {
                // Aspire publishes the ports of a local run only on loopback.
                if (context.ExecutionContext.IsRunMode)
                {
                    context.EnvironmentVariables["CONCORD_ALLOW_ANONYMOUS"] = "true";
                }
            })
            .WithHttpHealthCheck("/readyz", endpointName: ConcordResource.EndpointName)
            .WithUrlForEndpoint(ConcordResource.EndpointName, url => url.DisplayText = "Console");
    }

    /// <summary>Keeps the data when the container is removed.</summary>
    /// <param name="name">The volume; by default one with the names of application and resource.</param>
    public static IResourceBuilder<ConcordResource> WithDataVolume(
        this IResourceBuilder<ConcordResource> builder,
        string? name = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.WithVolume(name ?? VolumeNameGenerator.Generate(builder, "data"), DataDirectory);
    }

    private static string Version { get; } =
        typeof(ConcordBuilderExtensions)
            .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!
            .InformationalVersion.Split('+')[0];
}
