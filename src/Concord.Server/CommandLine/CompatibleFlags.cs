using System.Net;
using Concord.Documents.Model;
using Concord.Settings;

namespace Concord.Server.CommandLine;

/// <summary>The settings of the APIs for clients of other systems.</summary>
internal static class CompatibleFlags
{
    public static IReadOnlyList<ServerFlag> All { get; } =
    [
        Text(
            "compatible-environment",
            "NAME",
            "Environment of Spring, Eureka, Consul, DNS, Nacos and Apollo clients that name none",
            static c => c.Environment,
            static (c, text) => c with { Environment = text.ToLowerInvariant() },
            CheckEnvironment
        ),
        Listener(
            "spring",
            "Spring Cloud Config clients, such as http://127.0.0.1:8888",
            static c => c.SpringUrls,
            static (c, urls) => c with { SpringUrls = urls }
        ),
        Listener(
            "eureka",
            "Eureka clients, such as http://127.0.0.1:8761",
            static c => c.EurekaUrls,
            static (c, urls) => c with { EurekaUrls = urls }
        ),
        Listener(
            "consul",
            "Consul clients, such as http://127.0.0.1:8500",
            static c => c.ConsulUrls,
            static (c, urls) => c with { ConsulUrls = urls }
        ),
        Text(
            "consul-config-format",
            "FORMAT",
            "How Consul clients get settings: as keys, or as yaml, json or properties in one key 'data'",
            static c => c.ConsulConfigFormat,
            static (c, text) => c with { ConsulConfigFormat = text },
            static text =>
                text is "keys" or "yaml" or "json" or "properties"
                    ? null
                    : $"'{text}' is not known; use keys, yaml, json or properties"
        ),
        Listener(
            "dns",
            "DNS queries about services, over UDP and TCP, such as dns://127.0.0.1:8600",
            static c => c.DnsUrls,
            static (c, urls) => c with { DnsUrls = urls },
            static url =>
                url is { Scheme: "dns", Port: > 0, Host: not "localhost" }
                    ? null
                    : $"'{FlagValue.Show(url)}' cannot serve DNS; write dns://IP:PORT with a fixed port",
            "dns"
        ),
        Text(
            "dns-user",
            "NAME",
            "User whose rights DNS queries have; with access control and without this user, they are refused",
            static c => c.DnsUser,
            static (c, text) => c with { DnsUser = text }
        ),
        Listener(
            "nacos",
            "Nacos clients, such as http://127.0.0.1:8848, each with gRPC at its port plus 1000",
            static c => c.NacosUrls,
            static (c, urls) => c with { NacosUrls = urls },
            static url =>
                url.Port + CompatibleOptions.NacosGrpcOffset <= IPEndPoint.MaxPort
                    ? null
                    : $"'{FlagValue.Show(url)}' leaves no port for gRPC, which is 1000 higher; choose a lower port"
        ),
        Text(
            "nacos-names",
            "FROM=TO,…",
            "Other names for Nacos namespaces and groups, such as 7f3a9c=prod,SHOP=DEFAULT_GROUP",
            static c => string.Join(',', c.NacosNames.Select(static one => $"{one.Key}={one.Value}")),
            static (c, text) => c with { NacosNames = Pairs(text).ToDictionary(static p => p[0], static p => p[1]) },
            static text =>
                Pairs(text).All(static p => p is [not "", var to] && ConfigNames.IsName(to.ToLowerInvariant()))
                && Pairs(text).CountBy(static p => p[0]).All(static from => from.Value == 1)
                    ? null
                    : $"'{text}' is not a list of names; write FROM=TO, with each FROM once"
        ),
        Text(
            "nacos-health-check",
            "KIND",
            "Check that persistent instances of Nacos clients get when they register: tcp or none",
            static c => c.NacosHealthCheck,
            static (c, text) => c with { NacosHealthCheck = text },
            static text => text is "tcp" or "none" ? null : $"'{text}' is not known; use tcp or none"
        ),
        Listener(
            "apollo",
            "Apollo clients, such as http://127.0.0.1:8080",
            static c => c.ApolloUrls,
            static (c, urls) => c with { ApolloUrls = urls }
        ),
    ];

    private static ServerFlag Listener(
        string name,
        string clients,
        Func<CompatibleOptions, IReadOnlyList<Uri>> get,
        Func<CompatibleOptions, IReadOnlyList<Uri>, CompatibleOptions> set,
        Func<Uri, string?>? check = null,
        string scheme = "http"
    ) =>
        new(
            $"listen-{name}-urls",
            "URL,…",
            $"Addresses for {clients}; none if not set",
            o => FlagValue.Show(get(o.Compatible)),
            (ref options, text) =>
            {
                var next = options;
                var problem = FlagValue.ListenUrls(
                    text,
                    ref next,
                    (o, v) => o with { Compatible = set(o.Compatible, v) },
                    scheme
                ) ?? get(next.Compatible).Select(url => check?.Invoke(url)).OfType<string>().FirstOrDefault();
                options = problem is null ? next : options;
                return problem;
            }
        );

    private static ServerFlag Text(
        string name,
        string placeholder,
        string help,
        Func<CompatibleOptions, string> get,
        Func<CompatibleOptions, string, CompatibleOptions> set,
        Func<string, string?>? check = null
    ) =>
        new(
            name,
            placeholder,
            help,
            o => get(o.Compatible),
            (ref options, text) =>
            {
                var problem = check?.Invoke(text);
                options = problem is null ? options with { Compatible = set(options.Compatible, text) } : options;
                return problem;
            }
        );

    private static IEnumerable<string[]> Pairs(string text) =>
        text.Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(static pair => pair.Split('=', StringSplitOptions.TrimEntries));

    private static string? CheckEnvironment(string text)
    {
        try
        {
            ConfigNames.Environment(text, "environment");
            return null;
        }
        catch (ConfigException error)
        {
            return $"{error.Error.Message} {error.Error.Remedy}";
        }
    }
}
