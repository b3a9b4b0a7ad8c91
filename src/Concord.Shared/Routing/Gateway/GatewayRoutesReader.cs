namespace Concord.Shared.Routing.Gateway;

/// <summary>Reads and validates the routes of a gateway. Other settings in its configuration are ignored.</summary>
internal static class GatewayRoutesReader
{
    /// <summary>
    /// Matching uses a tree and stays fast. The limit comes from what people can manage and what fits into one push.
    /// </summary>
    private const int RoutesMax = 1000;

    /// <summary>
    /// The most comparisons of hosts, methods and headers in the search for ambiguous routes. They take a few seconds.
    /// Two routes may name any number of hosts, and each host of one route is compared with each host of the other.
    /// </summary>
    private const long ComparisonsMax = 100_000_000;

    /// <summary>A text counts as one more comparison for each time that it has this length.</summary>
    private const int ComparedCharacters = 64;

    private static readonly string[] Methods = ["GET", "HEAD", "POST", "PUT", "DELETE", "PATCH", "OPTIONS", "TRACE"];

    /// <param name="refusesOverlaps">If true, it is an error when two routes match some request equally well.</param>
    public static GatewayRoutes Read(DocumentReader reader, DocumentNode root, bool refusesOverlaps)
    {
        if (!root.TryGet(TrafficDocuments.RoutesSection, out var section))
        {
            return GatewayRoutes.None;
        }

        if (reader.TextOf(section) is not null)
        {
            reader.Fault(
                section,
                "'routes' holds routes, not a value.",
                "Write each route under its name: 'routes:NAME:service'."
            );
        }

        if (section.Children.Count > RoutesMax)
        {
            reader.Fault(
                section,
                $"There are {section.Children.Count} routes.",
                $"At most {RoutesMax} are allowed; match more with one pattern, or run another gateway."
            );
        }
        // An upper layer removes a route by making it empty.
        var routes = section.Children.Where(route => !route.IsEmpty).Select(route => Route(reader, route)).ToList();
        foreach (var same in routes.GroupBy(Requests).Where(group => group.Count() > 1))
        {
            var (first, second) = (same.First(), same.Skip(1).First());
            reader.FaultOfWhole(
                NodeOf(section, second.Name),
                $"The routes '{first.Name}' and '{second.Name}' match the same requests.",
                "Change the match of one of them, or give them different values of 'order'."
            );
        }

        // Overlaps are errors only in the merged document. With too many routes, the document is refused anyway.
        if (refusesOverlaps && !reader.IsLayer && section.Children.Count <= RoutesMax)
        {
            RefuseOverlaps(reader, section, routes);
        }

        return new(routes);
    }

    /// <summary>
    /// Finds the overlaps in a document that is not resolved yet. A route with a reference, or with neither a path nor
    /// hosts, does not tell yet what it matches.
    /// </summary>
    public static IReadOnlyList<DocumentFault> Overlaps(DocumentNode root, Action? step)
    {
        var (layer, whole) = (new DocumentReader(isLayer: true), new DocumentReader(isLayer: false, step: step));
        if (root.TryGet(TrafficDocuments.RoutesSection, out var section) && section.Children.Count <= RoutesMax)
        {
            var routes = section
                .Children.Where(route => !route.IsEmpty && !HasReference(route))
                .Select(route => Route(layer, route))
                .Where(route => route.Match.Hosts.Count > 0 || route.Match.Path.Length > 0);
            RefuseOverlaps(whole, section, [.. routes]);
        }

        return whole.Faults;

        static bool HasReference(DocumentNode node) =>
            node.Value?.Contains("${", StringComparison.Ordinal) == true || node.Children.Any(HasReference);
    }

    private static void RefuseOverlaps(DocumentReader reader, DocumentNode section, List<GatewayRoute> routes)
    {
        // Only routes with the same path can match equally well, so few pairs are compared.
        var left = ComparisonsMax;
        foreach (var alike in routes.GroupBy(route => (route.Order ?? 0, PathPattern.ShapeOf(route.Match.Path))))
        {
            var group = alike
                .Select(route => (route.Name, route.Match, Requests: Requests(route), Size: SizeOf(route.Match)))
                .ToList();
            for (var i = 1; i < group.Count; i++)
            {
                reader.Step();
                for (var j = 0; j < i; j++)
                {
                    left -= CostOf(group[j].Size, group[i].Size);
                    if (left < 0)
                    {
                        reader.FaultOfWhole(
                            section,
                            "The routes with the same path have too many hosts, methods and headers to compare.",
                            "Match many hosts with one pattern, such as *.example.com, "
                                + "or give the routes different values of 'order'."
                        );
                        return;
                    }

                    if (group[j].Requests != group[i].Requests && RouteRanking.CanTie(group[j].Match, group[i].Match))
                    {
                        reader.FaultOfWhole(
                            NodeOf(section, group[i].Name),
                            $"The routes '{group[j].Name}' and '{group[i].Name}' match some of the same requests, "
                                + $"and neither is more specific.",
                            "Give them different values of 'order' (the smaller one wins), "
                                + "or change the match of one of them."
                        );
                        break;
                    }
                }
            }
        }
    }

    /// <summary>The comparison of two hosts reads both, so long hosts count for each host of the other route.</summary>
    private static long CostOf(MatchSize x, MatchSize y) =>
        1 + (x.Hosts * y.Hosts) + (x.LongHosts * y.Hosts) + (y.LongHosts * x.Hosts) + x.Words + y.Words;

    private static MatchSize SizeOf(GatewayMatch match) =>
        new(
            match.Hosts.Count,
            match.Hosts.Sum(host => host.Length / ComparedCharacters),
            match.Methods.Sum(WeightOf) + match.Headers.Sum(header => WeightOf(header.Key) + header.Value.Sum(WeightOf))
        );

    private static int WeightOf(string word) => 1 + (word.Length / ComparedCharacters);

    private readonly record struct MatchSize(long Hosts, long LongHosts, long Words);

    private static GatewayRoute Route(DocumentReader reader, DocumentNode node)
    {
        if (node.Name.Length > 63 || !node.Name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-'))
        {
            reader.Fault(
                node,
                $"'{node.Name}' cannot name a route.",
                "Use at most 63 letters, digits, '.', '_' and '-'."
            );
        }

        reader.Only(
            node,
            "service",
            "match",
            "order",
            "endpoint",
            "protocol",
            "stripPrefix",
            "addPrefix",
            "setHeaders",
            "preserveHost",
            "timeout",
            "idleTimeout",
            "retries",
            "rateLimit",
            "balancing"
        );
        var retries = Child(node, "retries");
        reader.Only(retries, "attempts", "budgetPercent");
        return new()
        {
            Name = node.Name,
            Service = Service(reader, node),
            Match = Match(reader, node),
            Order = reader.Number(node, "order", -1_000_000, 1_000_000),
            Endpoint = reader.Text(node, "endpoint") ?? "",
            Protocol =
                Word(reader, node, "protocol", ["http", "grpc"], "http") == "grpc"
                    ? GatewayProtocol.Grpc
                    : GatewayProtocol.Http,
            StripPrefix = Prefix(reader, node, "stripPrefix"),
            AddPrefix = Prefix(reader, node, "addPrefix"),
            SetHeaders = SetHeaders(reader, node),
            PreserveHost = Word(reader, node, "preserveHost", ["true", "false"], "false") == "true",
            Timeout = reader.Time(node, "timeout", TimeSpan.FromMilliseconds(1), TimeSpan.FromHours(24)),
            IdleTimeout = reader.Time(node, "idleTimeout", TimeSpan.FromSeconds(1), TimeSpan.FromHours(24))
                ?? GatewayRoute.DefaultIdleTimeout,
            Retries = new()
            {
                Attempts = reader.Number(retries, "attempts", 0, 10) ?? new GatewayRetries().Attempts,
                BudgetPercent = reader.Number(retries, "budgetPercent", 0, 100) ?? new GatewayRetries().BudgetPercent,
            },
            RateLimit = RateLimit(reader, node),
            Balancing = Word(reader, node, "balancing", GatewayBalancing.All, GatewayBalancing.LeastRequests),
        };
    }

    private static string Service(DocumentReader reader, DocumentNode node)
    {
        var service = reader.Text(node, "service");
        if (service is null)
        {
            if (!node.TryGet("service", out var empty) || empty.IsEmpty)
            {
                reader.FaultOfWhole(
                    node,
                    $"The route '{node.Name}' has no 'service'.",
                    "Name the service in the registry that gets the requests."
                );
            }

            return "";
        }

        if (
            service.Length > 63
            || !char.IsAsciiLetterOrDigit(service[0])
            || !service.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-')
        )
        {
            reader.Fault(
                NodeOf(node, "service"),
                $"'{node.Path}:service' is '{service}'.",
                "Use letters a-z, digits, '.', '_' and '-', beginning with a letter or a digit."
            );
        }

        return service.ToLowerInvariant();
    }

    private static GatewayMatch Match(DocumentReader reader, DocumentNode route)
    {
        var node = Child(route, "match");
        reader.Only(node, "hosts", "path", "methods", "headers");
        var path = reader.Text(node, "path") ?? "";
        if (path.Length > 0)
        {
            PathPattern.Check(reader, NodeOf(node, "path"), path);
        }

        var hosts = reader.Texts(node, "hosts");
        foreach (var (host, place) in hosts)
        {
            if (!HostPattern.IsValid(host))
            {
                reader.Fault(
                    place,
                    $"'{place.Path}' is '{host}'.",
                    "Write a host such as shop.example.com, *.example.com or localhost:8080. "
                        + "Do not encode letters outside of ASCII."
                );
            }
        }

        var methods = reader.Texts(node, "methods");
        foreach (
            var (method, place) in methods.Where(one => !Methods.Contains(one.Text, StringComparer.OrdinalIgnoreCase))
        )
        {
            reader.Fault(place, $"'{place.Path}' is '{method}'.", $"Write some of {string.Join(", ", Methods)}.");
        }

        var headers = new Dictionary<string, IReadOnlyList<string>>(StringComparer.OrdinalIgnoreCase);
        foreach (var header in Child(node, "headers").Children)
        {
            headers[header.Name] = [.. reader.Texts(Child(node, "headers"), header.Name).Select(one => one.Text)];
        }

        foreach (var (name, values) in headers.Where(header => header.Value.Count == 0).ToList())
        {
            reader.FaultOfWhole(
                NodeOf(node, "headers"),
                $"The header '{name}' of '{node.Path}' has no value.",
                "Write the value that it must have, or '*' for any."
            );
            headers.Remove(name);
        }

        if (path.Length == 0 && hosts.Count == 0)
        {
            reader.FaultOfWhole(
                node,
                $"The route '{route.Name}' matches neither a host nor a path.",
                "Write 'match:path', such as /shop/{**rest}, or 'match:hosts'."
            );
        }

        return new()
        {
            Hosts = [.. hosts.Select(one => one.Text)],
            Path = path,
            Methods = [.. methods.Select(one => one.Text.ToUpperInvariant()).Distinct()],
            Headers = headers,
        };
    }

    private static Dictionary<string, string> SetHeaders(DocumentReader reader, DocumentNode route)
    {
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var header in Child(route, "setHeaders").Children)
        {
            if (header.Children.Count > 0 || !HeaderText.IsName(header.Name))
            {
                reader.Fault(
                    header,
                    $"'{header.Name}' of '{route.Path}:setHeaders' is not the name of a header.",
                    "Use letters, digits and '-', such as x-tenant."
                );
            }
            else if (HeaderText.IsOfConnection(header.Name))
            {
                reader.Fault(
                    header,
                    $"'{route.Path}:setHeaders' sets '{header.Name}', which belongs to a single connection.",
                    "Leave it out: the gateway sets it itself."
                );
            }
            else if (!HeaderText.IsValue(header.Value ?? ""))
            {
                reader.Fault(
                    header,
                    $"The value of '{header.Path}' has line breaks or characters outside of ASCII.",
                    "Write one line of ASCII; encode other characters, for instance as %C3%BC."
                );
            }
            else
            {
                headers[header.Name] = header.Value ?? "";
            }
        }

        return headers;
    }

    private static GatewayRateLimit? RateLimit(DocumentReader reader, DocumentNode route)
    {
        var node = Child(route, "rateLimit");
        reader.Only(node, "requests", "per");
        if (node.IsEmpty)
        {
            return null;
        }

        var requests = reader.Number(node, "requests", 1, 10_000_000);
        var per = reader.Time(node, "per", TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1))
            ?? TimeSpan.FromSeconds(1);
        if (requests is null && !node.TryGet("requests", out _))
        {
            reader.FaultOfWhole(
                node,
                $"'{node.Path}' has no 'requests'.",
                "Write how many requests are allowed in the time 'per' (default: 1s)."
            );
        }

        return requests is { } count ? new(count, per) : null;
    }

    private static string Prefix(DocumentReader reader, DocumentNode route, string name)
    {
        var prefix = reader.Text(route, name) ?? "";
        if (
            prefix.Length > 0
            && (
                prefix[0] != '/'
                || prefix.Contains('?', StringComparison.Ordinal)
                || prefix.Contains('{', StringComparison.Ordinal)
            )
        )
        {
            reader.Fault(
                NodeOf(route, name),
                $"'{route.Path}:{name}' is '{prefix}'.",
                "Write the beginning of a path, such as /shop."
            );
        }

        return prefix.TrimEnd('/');
    }

    private static string Word(
        DocumentReader reader,
        DocumentNode node,
        string name,
        IReadOnlyList<string> words,
        string otherwise
    )
    {
        if (reader.Text(node, name) is not { } text)
        {
            return otherwise;
        }

        if (words.Contains(text))
        {
            return text;
        }

        reader.Fault(NodeOf(node, name), $"'{node.Path}:{name}' is '{text}'.", $"Write {string.Join(" or ", words)}.");
        return otherwise;
    }

    private static string Requests(GatewayRoute route) =>
        string.Join(
            '\n',
            [
                $"{route.Order}",
                PathPattern.ShapeOf(route.Match.Path),
                string.Join(',', route.Match.Hosts.Order(StringComparer.OrdinalIgnoreCase)).ToLowerInvariant(),
                string.Join(',', route.Match.Methods.Order(StringComparer.Ordinal)),
                .. route
                    .Match.Headers.OrderBy(header => header.Key, StringComparer.OrdinalIgnoreCase)
                    .Select(header => $"{header.Key.ToLowerInvariant()}={string.Join(',', header.Value)}"),
            ]
        );

    private static DocumentNode Child(DocumentNode node, string name) =>
        node.TryGet(name, out var child)
            ? child
            : new DocumentNode(name, $"{node.Path}:{name}", line: node.Line, column: node.Column);

    private static DocumentNode NodeOf(DocumentNode parent, string name) => Child(parent, name);
}
