using Concord.Shared.Routing.Gateway;

namespace Concord.Gateway.Routes;

/// <summary>
/// Estimates the memory that the framework needs to build its router. The router is a tree with a node for each
/// combination of path, method and host. So its size is a product, and twenty routes can have a million nodes.
/// </summary>
internal sealed class RouterSize
{
    // Measured with 250 routes for hosts and 250 for paths, which take about 100 MB.
    private const int NodeBytes = 400;
    private const int CandidateBytes = 150;
    private const int SegmentBytes = 32;

    private long _left;

    private RouterSize(long bytesMax) => _left = bytesMax;

    public static bool Fits(IEnumerable<GatewayRoute> routes, long bytesMax)
    {
        var size = new RouterSize(bytesMax);
        size.AddTree([.. routes.Select(static route => new Pattern(route))], 0);
        return size._left >= 0;
    }

    /// <param name="routes">The routes that match the path so far.</param>
    private void AddTree(List<Pattern> routes, int depth)
    {
        if (routes.Count == 0 || _left < 0)
        {
            return;
        }

        _left -= (long)IntPtr.Size * routes.Count;
        var rests = routes.FindAll(route => route.IsRestAt(depth));
        AddNode(routes.FindAll(route => route.Segments.Length == depth || route.IsRestAt(depth)));
        if (rests.Count > 0)
        {
            AddNode(rests);
        }

        // A parameter matches each text too, so its route is copied into all branches.
        var longer = routes.FindAll(route => route.Segments.Length > depth && !route.IsRestAt(depth));
        var parameters = longer.FindAll(route => route.Segments[depth][0] == '{');
        var texts = longer.Except(parameters).GroupBy(route => route.Segments[depth], StringComparer.OrdinalIgnoreCase);
        foreach (var same in texts)
        {
            AddTree([.. same, .. parameters, .. rests], depth + 1);
        }

        if (parameters.Count > 0)
        {
            AddTree([.. parameters, .. rests], depth + 1);
        }
    }

    /// <summary>A path has a branch for each method, and each of these has a branch for each host.</summary>
    private void AddNode(List<Pattern> routes)
    {
        foreach (var method in routes.SelectMany(static route => route.Match.Methods).Append("").Distinct())
        {
            var fitting = routes.FindAll(one => one.Match.Methods.Count == 0 || one.Match.Methods.Contains(method));
            long branches = 1 + fitting.SelectMany(static route => route.Match.Hosts).Distinct().Count();
            _left -= branches * NodeBytes;
            _left -= fitting.Sum(route => route.Bytes * (route.Branches > 0 ? route.Branches : branches));
        }
    }

    private sealed class Pattern(GatewayRoute route)
    {
        public GatewayMatch Match { get; } = route.Match;

        public string[] Segments { get; } =
            RouteTranslation.PathOf(route).Split('/', StringSplitOptions.RemoveEmptyEntries);

        /// <summary>A pattern such as *.a.example is also in the branch of *.example. 0: any host matches.</summary>
        public long Branches { get; } =
            route.Match.Hosts.Sum(static host => host.StartsWith("*.", StringComparison.Ordinal) ? host.Count('.') : 1);

        public long Bytes => CandidateBytes + (SegmentBytes * Segments.Length);

        public bool IsRestAt(int depth) => depth >= Segments.Length - 1 && Segments is [.., ['{', '*', ..]];
    }
}
