namespace Concord.Shared.Routing;

/// <summary>
/// Defines which configurations control traffic, and reads them. The server uses it to validate drafts and releases.
/// Callers and gateways use it to read their rules.
/// </summary>
internal static class TrafficDocuments
{
    /// <summary>
    /// The application that holds <see cref="RouteRules"/>: one configuration for each service, with the name of the
    /// service.
    /// </summary>
    public const string RoutingApplication = "routing";

    /// <summary>
    /// The configuration of <see cref="RoutingApplication"/> that applies to all services. A service's own
    /// configuration overrides it.
    /// </summary>
    public const string AllServices = "application";

    /// <summary>
    /// The application that holds <see cref="Gateway.GatewayRoutes"/> unless a gateway is configured with another one.
    /// </summary>
    public const string GatewayApplication = "gateway";

    /// <summary>The part of a gateway's configuration that holds its routes.</summary>
    public const string RoutesSection = "routes";

    /// <summary>The configurations of <see cref="RoutingApplication"/> for a service, lowest first.</summary>
    public static IReadOnlyList<string> NamesFor(string service) =>
        service == AllServices ? [service] : [AllServices, service];

    /// <summary>Whether the configurations of an application are validated by <c>FaultsOf</c>.</summary>
    public static bool IsJudged(string application) => application is RoutingApplication or GatewayApplication;

    /// <summary>Finds the errors in a document of these applications.</summary>
    /// <param name="name">The name of the configuration.</param>
    /// <param name="isLayer">True if it is one of several layers. Missing values can then be in another layer.</param>
    /// <param name="step">Is called during long work, and may end it with an exception.</param>
    public static IReadOnlyList<DocumentFault> FaultsOf(
        string application,
        string name,
        DocumentNode root,
        bool isLayer,
        Action? step = null
    )
    {
        var reader = new DocumentReader(isLayer, step: step);
        if (application == RoutingApplication)
        {
            RouteRulesReader.Read(reader, root, isForAll: isLayer && name == AllServices);
        }
        else if (application == GatewayApplication)
        {
            Gateway.GatewayRoutesReader.Read(reader, root, refusesOverlaps: true);
        }

        return reader.Faults;
    }

    /// <summary>
    /// Finds routes that match some, but not all, of the same requests equally well. Another layer can change that.
    /// </summary>
    /// <param name="root">One document of <see cref="GatewayApplication"/>. It may contain references.</param>
    /// <param name="step">Is called during long work, and may end it with an exception.</param>
    public static IReadOnlyList<DocumentFault> OverlapsOf(DocumentNode root, Action? step = null) =>
        Gateway.GatewayRoutesReader.Overlaps(root, step);

    /// <summary>Reads the rules of a service from its complete view.</summary>
    /// <returns>The rules and the errors. The rules are only valid if there are no errors.</returns>
    public static (RouteRules Rules, IReadOnlyList<DocumentFault> Faults) ReadRules(DocumentNode root)
    {
        var reader = new DocumentReader(isLayer: false, isPublished: true);
        return (RouteRulesReader.Read(reader, root, isForAll: false), reader.Faults);
    }

    /// <summary>
    /// Reads the routes of a gateway from its complete view. Routes that overlap without a clear winner are not an
    /// error here. Publishing refuses them, and a gateway that finds older ones decides by
    /// <see cref="Gateway.RouteRanking"/>.
    /// </summary>
    /// <returns>The routes and the errors. The routes are only valid if there are no errors.</returns>
    public static (Gateway.GatewayRoutes Routes, IReadOnlyList<DocumentFault> Faults) ReadRoutes(DocumentNode root)
    {
        var reader = new DocumentReader(isLayer: false, isPublished: true);
        return (Gateway.GatewayRoutesReader.Read(reader, root, refusesOverlaps: false), reader.Faults);
    }
}
