using System.Net;
using Concord.Api.Compatible.Consul;
using Concord.Kernel;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Store;
using DNS.Protocol;
using DNS.Protocol.ResourceRecords;

namespace Concord.Api.Compatible.Dns;

/// <summary>The sections of a response. They are lazy, because only the first records may fit.</summary>
internal sealed record DnsAnswer(ResponseCode Code)
{
    public IEnumerable<IResourceRecord> Records { get; init; } = [];

    public IEnumerable<IResourceRecord> Authority { get; init; } = [];

    public IEnumerable<IResourceRecord> Additional { get; init; } = [];
}

/// <summary>
/// Consul's names for healthy instances, below <c>consul.</c> and <c>concord.</c>: <c>[TAG.]NAME.service[.ENV]</c>,
/// <c>_NAME._TAG.service[.ENV]</c>, and <c>HEX.addr</c> for the targets of SRV records. Nothing may be cached.
/// </summary>
internal sealed class ServiceZone(AdapterRegistry registry)
{
    public async Task<DnsAnswer> LookUpAsync(Question question, RequestContext request)
    {
        if (
            question.Class is not (RecordClass.IN or RecordClass.ANY)
            || question.Name.ToString().ToLowerInvariant().Split('.')
                is not [.. var labels, ("consul" or "concord") and var domain]
        )
        {
            return new(ResponseCode.Refused);
        }

        var answer = labels switch
        {
            [] when question.Type == RecordType.SOA => new(ResponseCode.NoError) { Records = [Authority(domain)] },
            [_, .., "service"] => await ServiceAsync(labels[..^1], ""),
            [_, .., "service", var environment] => await ServiceAsync(labels[..^2], environment),
            [['_', ..], ['_', ..]] => await ServiceAsync(labels, ""),
            [{ Length: 8 or 32 } hex, "addr"] when hex.All(char.IsAsciiHexDigit) => Addresses(
                question,
                [new IPAddress(Convert.FromHexString(hex)).ToString()]
            ),

            // A resolver may ask for each parent of a name first, and give up if one does not exist (RFC 9156).
            [] or [_] or ["service", _] => new(ResponseCode.NoError),
            _ => new DnsAnswer(ResponseCode.NameError),
        };
        return answer.Records.Any() ? answer : answer with { Authority = [Authority(domain)] };

        async Task<DnsAnswer> ServiceAsync(string[] name, string environment)
        {
            var targets = await FindAsync(name, environment == ConsulApi.Datacenter ? "" : environment, request);
            Random.Shared.Shuffle(targets);
            return targets.Length == 0 ? new(ResponseCode.NameError)
                : question.Type == RecordType.SRV ? Locations(question, targets, domain)
                : Addresses(question, [.. targets.Select(static one => one.Host).Distinct()]);
        }
    }

    private static StartOfAuthorityResourceRecord Authority(string domain) =>
        new(new(domain), new($"ns.{domain}"), new($"hostmaster.{domain}"), 1, default, default, default, default);

    /// <summary>A name has either addresses or one alias. So host names count only if there is no address.</summary>
    private static DnsAnswer Addresses(Question question, string[] hosts) =>
        new(ResponseCode.NoError)
        {
            Records = hosts.Any(static host => IPAddress.IsValid(host))
                ? AddressRecords(hosts, _ => question.Name)
                    .Where(one => question.Type == RecordType.ANY || one.Type == question.Type)
                : [new CanonicalNameResourceRecord(question.Name, new(hosts[0]))],
        };

    private static DnsAnswer Locations(Question question, Target[] targets, string domain)
    {
        return new(ResponseCode.NoError)
        {
            Records = targets
                .Distinct()
                .Select(one => new ServiceResourceRecord(question.Name, 1, one.Weight, one.Port, NameOf(one.Host))),
            Additional = AddressRecords(targets.Select(static one => one.Host).Distinct(), NameOf),
        };

        Domain NameOf(string host) =>
            new(
                IPAddress.TryParse(host, out var address)
                    ? $"{Convert.ToHexStringLower(address.GetAddressBytes())}.addr.{domain}"
                    : host
            );
    }

    private static IEnumerable<IResourceRecord> AddressRecords(
        IEnumerable<string> hosts,
        Func<string, Domain> nameOf
    ) =>
        hosts
            .Where(static host => IPAddress.IsValid(host))
            .Select(host => new IPAddressResourceRecord(nameOf(host), IPAddress.Parse(host)));

    /// <summary>A dotted name is a service if there is one. Otherwise its first labels are a tag.</summary>
    private async Task<Target[]> FindAsync(string[] name, string environment, RequestContext request)
    {
        if (name is [['_', ..], .., ['_', .. var protocol]])
        {
            return Targets(
                await ReadAsync(string.Join('.', name[..^1])[1..]),
                protocol is "tcp" or "udp" ? "" : protocol
            );
        }

        var whole = await ReadAsync(string.Join('.', name), isGuess: name.Length > 1);
        return whole.Count > 0 || name.Length == 1
            ? Targets(whole, "")
            : Targets(await ReadAsync(name[^1]), string.Join('.', name[..^1]));

        async Task<IReadOnlyList<RegistryInstance>> ReadAsync(string service, bool isGuess = false)
        {
            try
            {
                var query = registry.Query(RegistryNames.Service(service, "name"), environment);
                return (
                    await new RegistryReader(registry.Store(request)).InstancesAsync(query, request.Cancellation)
                ).Instances;
            }
            catch (RegistryException e)
                when (e.Error.Kind == ErrorKind.Invalid || (isGuess && e.Error.Kind == ErrorKind.PermissionDenied))
            {
                return [];
            }
        }
    }

    private static Target[] Targets(IReadOnlyList<RegistryInstance> instances, string tag) =>
        [
            .. from one in instances
            where one.State.IsHealthy() && one.Record.Weight > 0
            where tag.Length == 0 || one.Record.Tags.Contains(tag, StringComparer.OrdinalIgnoreCase)
            let endpoint = one.MainEndpoint()
            where endpoint is not null
            select new Target(endpoint.Host.TrimEnd('.'), (ushort)endpoint.Port, (ushort)one.Record.Weight),
        ];

    private sealed record Target(string Host, ushort Port, ushort Weight);
}
