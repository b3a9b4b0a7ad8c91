using Concord.Shared.Routing;
using Concord.Shared.Routing.Gateway;
using Microsoft.Extensions.Options;

namespace Concord.Gateway.Routes;

/// <summary>
/// The routes as an options class. So a release with invalid routes is refused, the last good ones stay in use, and the
/// server learns the reason.
/// </summary>
internal sealed class RouteDocument
{
    public GatewayRoutes Routes { get; set; } = GatewayRoutes.None;

    public IReadOnlyList<DocumentFault> Faults { get; set; } = [];
}

internal sealed class RouteDocumentSetup(IConfiguration configuration) : IConfigureOptions<RouteDocument>
{
    public void Configure(RouteDocument options)
    {
        var settings = configuration
            .GetSection(TrafficDocuments.RoutesSection)
            .AsEnumerable()
            .Where(setting => setting.Value is not null);
        (options.Routes, options.Faults) = TrafficDocuments.ReadRoutes(
            DocumentNode.FromSettings(settings.Select(setting => KeyValuePair.Create(setting.Key, setting.Value!)))
        );
    }
}

internal sealed class RouteDocumentValidator(RouteValidator trial) : IValidateOptions<RouteDocument>
{
    public ValidateOptionsResult Validate(string? name, RouteDocument options)
    {
        if (options.Faults.Count > 0)
        {
            return ValidateOptionsResult.Fail(options.Faults.Select(fault => fault.ToString()));
        }

        return trial.FaultOf(options.Routes) is { } fault
            ? ValidateOptionsResult.Fail($"The proxy cannot use the routes: {fault}")
            : ValidateOptionsResult.Success;
    }
}
