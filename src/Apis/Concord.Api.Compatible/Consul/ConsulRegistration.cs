using System.Text.Json;
using Concord.Registry.Model;
using Concord.Registry.Views;

namespace Concord.Api.Compatible.Consul;

/// <summary>A check in Consul's terms and in those of the registry.</summary>
/// <param name="Request">Null for a plain GET. It is read from the store only for a registration.</param>
internal sealed record ConsulCheck(CheckLabel Label, InstanceCheck Run, CheckRequest? Request = null)
{
    /// <inheritdoc cref="CheckAddress.OnHostOf"/>
    public ConsulCheck OnHostOf(string node, ServiceBody service) =>
        this with
        {
            Run = Run with { Check = CheckAddress.OnHostOf(Run.Check, node, service.Address) },
        };
}

/// <summary>A service with all its checks, as the next write will store it.</summary>
internal sealed record ConsulRegistration(
    string Node,
    ServiceBody Service,
    string Environment,
    IReadOnlyList<ConsulCheck> Checks
)
{
    public static ConsulRegistration Of(ConsulInstance known, RegistryState state)
    {
        var requests = state.CheckRequests(known.Instance.Service, known.Instance.Id);
        return new(
            known.Source.Node,
            known.Service,
            known.Instance.Environment,
            [.. known.OwnChecks().Select(one => one with { Request = requests.GetValueOrDefault(one.Run.Id) })]
        );
    }

    /// <summary>The registration of a service leaves the checks alone that were registered by themselves.</summary>
    public ConsulRegistration WithSeparateChecksOf(ConsulRegistration former) =>
        this with
        {
            Checks =
            [
                .. Checks
                    .Concat(former.Checks.Where(static one => one.Label.IsSeparate))
                    .DistinctBy(static one => one.Label.ID),
            ],
        };

    public ConsulRegistration With(ConsulCheck check) =>
        this with
        {
            Checks =
            [
                .. Checks
                    .Append(check.OnHostOf(Node, Service))
                    .GroupBy(static one => one.Label.ID, static (_, same) => same.Last()),
            ],
        };

    public ConsulRegistration Without(string checkId) =>
        this with
        {
            Checks = [.. Checks.Where(one => one.Label.ID != checkId)],
        };

    /// <summary>Some clients register periodically. They must stay in service until their next check.</summary>
    public ConsulRegistration WithStatesOf(ConsulRegistration former) =>
        this with
        {
            Checks =
            [
                .. Checks.Select(one =>
                    former.Checks.FirstOrDefault(other => other.Label.ID == one.Label.ID)?.Run is { } run
                    && run.Check == one.Run.Check
                    && (
                        run.State == one.Run.State || (one.Run.State == InstanceState.Starting && run.State.IsHealthy())
                    )
                        ? one with
                        {
                            Run = run with { RemoveAfterSeconds = one.Run.RemoveAfterSeconds },
                        }
                        : one
                ),
            ],
        };

    /// <summary>One plain check is stored as the instance's own check. Anything else is stored as a list.</summary>
    public Registration ToRegistration()
    {
        var only = Checks is [{ Request: null } plain] ? plain : null;
        var worst = Checks.Count == 0 ? null : InstanceCheck.WorstOf(Checks.Select(static one => one.Run));
        var source = new ConsulSource(
            Node,
            Service,
            only?.Label.ID,
            only?.Label.Name,
            [.. Checks.Select(static one => one.Label)]
        );
        var scheme = Service.Meta.GetValueOrDefault("secure") == "true" ? "https" : "http";
        var host = Service.Address.Length > 0 ? Service.Address : Node;
        var instance = new ForeignInstance(Service.Service, $"{Service.ID}@{Node}")
        {
            Source = new(ConsulSource.Api, JsonSerializer.Serialize(source, ConsulJson.Default.ConsulSource)),
            Environment = Environment,
            Endpoints = Service.Port == 0 ? [] : [InstanceEndpoint.From("", scheme, host, Service.Port, "Address")],
            Weight = int.CreateSaturating((long)Service.Weights.Passing * RegistryLimits.WeightDefault),
            Tags = Service.Tags,
            Metadata = Service.Meta,
            Persistent = true,
            Check = only?.Run.Check,
            State = worst?.State ?? InstanceState.Passing,
        };
        return instance.ToRegistration() with
        {
            Reason = worst?.Reason ?? "",
            RemoveAfterSeconds = only?.Run.RemoveAfterSeconds ?? 0,
            Checks =
                worst is null || only is not null
                    ? null
                    : Registration.CheckChecks([.. Checks.Select(static one => one.Run)], "Checks"),
            CheckRequests = Checks
                .Where(static one => one.Request is not null)
                .ToDictionary(static one => one.Run.Id, static one => one.Request!),
        };
    }
}
