namespace Aspire.Hosting.ApplicationModel;

/// <summary>A Concord server in a container.</summary>
public sealed class ConcordResource(string name) : ContainerResource(name), IResourceWithConnectionString
{
    internal const string EndpointName = "http";

    /// <summary>The endpoint that gRPC, REST, the console and etcd's API share.</summary>
    public EndpointReference Endpoint => new(this, EndpointName);

    /// <summary>The server's address, which is all that a client needs.</summary>
    public ReferenceExpression ConnectionStringExpression =>
        ReferenceExpression.Create($"{Endpoint.Property(EndpointProperty.Url)}");

    /// <summary>
    /// The variable that Concord's libraries and its command line read. It does not depend on the name of the resource.
    /// </summary>
    public string ConnectionStringEnvironmentVariable => "CONCORD_ENDPOINTS";
}
