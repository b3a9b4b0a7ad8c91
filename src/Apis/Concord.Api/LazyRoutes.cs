using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.Extensions.FileProviders;
using Microsoft.Extensions.Primitives;

namespace Concord.Api;

/// <summary>
/// Maps each group of routes when a request first needs it. Mapping loads thousands of types, and most servers never
/// use most groups. docs/design/0031-what-is-published.md.
/// </summary>
/// <remarks>
/// The framework's router needs all groups. So <see cref="Match"/> finds the routes with a fixed path before it, and
/// the router gets only the other requests. All groups must be added before the server starts.
/// </remarks>
public sealed class LazyRoutes(IServiceProvider services) : EndpointDataSource
{
    /// <summary>The gRPC framework keeps a list of all mapped methods, and has no lock for it.</summary>
    private readonly Lock _mapping = new();
    private readonly Dictionary<string, Group> _bySegment = [];
    private readonly List<Group> _groups = [];
    private readonly List<Group> _grpc = [];

    /// <summary>Reading them maps all groups.</summary>
    public override IReadOnlyList<Endpoint> Endpoints => [.. _groups.SelectMany(static group => group.Endpoints)];

    /// <summary>The methods of all gRPC services. Reading them maps these services.</summary>
    public IEnumerable<IMethod> GrpcMethods =>
        _grpc
            .SelectMany(static service => service.Endpoints)
            .Select(static endpoint => endpoint.Metadata.GetMetadata<GrpcMethodMetadata>()?.Method)
            .OfType<IMethod>();

    /// <param name="segments">
    /// The first segments of the paths that do not need the router. No other group may have fixed paths below them.
    /// </param>
    public void Add(Action<IEndpointRouteBuilder> map, params string[] segments) => AddGroup(map, segments);

    /// <param name="name">The full name of the service. Reading it from the generated code would be slow.</param>
    public void AddGrpc<TService>(string name)
        where TService : class => AddGrpc(static routes => routes.MapGrpcService<TService>(), name);

    public void AddGrpc(Action<IEndpointRouteBuilder> map, params string[] names) => _grpc.Add(AddGroup(map, names));

    public override IChangeToken GetChangeToken() => NullChangeToken.Singleton;

    /// <summary>A middleware before the router, which does nothing for a request that has an endpoint.</summary>
    public RequestDelegate Match(RequestDelegate next)
    {
        var groups = _bySegment.GetAlternateLookup<ReadOnlySpan<char>>();
        return http =>
        {
            if (
                http.Request.Path.Value is ['/', ..] path
                && groups.TryGetValue(FirstSegment(path), out var group)
                && group.Find(http.Request.Method, path) is { } endpoint
            )
            {
                http.SetEndpoint(endpoint);
            }

            return next(http);
        };
    }

    private static ReadOnlySpan<char> FirstSegment(string path) =>
        path.IndexOf('/', 1) is var end and > 0 ? path.AsSpan(1..end) : path.AsSpan(1);

    private Group AddGroup(Action<IEndpointRouteBuilder> map, string[] segments)
    {
        var group = new Group(services, map, _mapping);
        _groups.Add(group);
        foreach (var segment in segments)
        {
            _bySegment.Add(segment, group);
        }

        return group;
    }

    private sealed class Group(IServiceProvider services, Action<IEndpointRouteBuilder> map, Lock mapping)
    {
        private volatile Mapped? _mapped;

        public Endpoint[] Endpoints => (_mapped ?? Map()).All;

        public Endpoint? Find(string method, string path) =>
            (_mapped ?? Map()).ByPath.TryGetValue(path, out var endpoint)
            && endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods.Contains(method) != false
                ? endpoint
                : null;

        /// <summary>A failure is not remembered, because its cause may be gone at the next request.</summary>
        private Mapped Map()
        {
            lock (mapping)
            {
                if (_mapped is null)
                {
                    var routes = new Builder(services);
                    map(routes);
                    _mapped = new([.. routes.DataSources.SelectMany(static source => source.Endpoints)]);
                }

                return _mapped;
            }
        }
    }

    private sealed class Mapped(Endpoint[] all)
    {
        public Endpoint[] All { get; } = all;

        /// <summary>Only the router can choose between several endpoints with the same path.</summary>
        public Dictionary<string, Endpoint> ByPath { get; } =
            all.OfType<RouteEndpoint>()
                .Where(static endpoint => endpoint.RoutePattern.Parameters.Count == 0)
                .GroupBy(static endpoint => endpoint.RoutePattern.RawText ?? "")
                .Where(static same => same.Count() == 1)
                .ToDictionary(static same => same.Key, static same => (Endpoint)same.First());
    }

    private sealed class Builder(IServiceProvider services) : IEndpointRouteBuilder
    {
        public IServiceProvider ServiceProvider => services;

        public ICollection<EndpointDataSource> DataSources { get; } = [];

        public IApplicationBuilder CreateApplicationBuilder() => new ApplicationBuilder(services);
    }
}
