using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Shared.Routing;

namespace Concord.Gateway.Hosting;

/// <summary>The command line of <c>concord-gateway</c>.</summary>
internal static class GatewayCommand
{
    public static RootCommand Create(Func<GatewaySettings, CancellationToken, Task<int>> run)
    {
        var endpoints = new Option<string?>("--endpoints", "-e")
        {
            HelpName = "URLS",
            Description =
                "The addresses of the Concord servers, separated by commas. "
                + "Default: CONCORD_ENDPOINTS, then http://localhost:2379",
        };
        var listen = Urls(
            "--listen-urls",
            "The addresses for requests. http:// accepts HTTP/1.1, https:// also HTTP/2",
            "http://localhost:8080"
        );
        var listenHttp2 = Urls(
            "--listen-http2-urls",
            "Addresses for HTTP/2 without TLS, for gRPC in a closed network",
            ""
        );
        var admin = Urls(
            "--listen-admin-url",
            "The address of /health, /livez, /readyz and /metrics",
            "http://localhost:8081"
        );
        admin.Validators.Add(static result =>
        {
            if (result.Tokens.Count > 0 && !WordsOf(result).Any())
            {
                result.AddError("--listen-admin-url is empty: write http://HOST:PORT or https://HOST:PORT.");
            }
        });
        var trusted = Networks(
            "--trusted-proxies",
            "Load balancers in front of this gateway, such as 10.0.0.0/8,192.0.2.7: "
                + "only their X-Forwarded-For, -Proto and -Host headers are accepted"
        );
        var networks = Networks(
            "--instance-networks",
            "The gateway connects only to instances in these networks, such as 10.0.0.0/8 "
                + "[default: all except 169.254.0.0/16 and fd00:ec2::/32]"
        );
        networks.Validators.Add(static result =>
        {
            // An unset variable in a script must not open all networks.
            if (result.Tokens.Count > 0 && !WordsOf(result).Any())
            {
                result.AddError("--instance-networks is empty: write a network such as 10.0.0.0/8.");
            }
        });
        var sessions = new Option<bool>("--pass-console-sessions")
        {
            Description = "Send the session cookies of Concord's console to instances; a route to the console needs it",
        };
        var certificate = new Option<string?>("--cert-file")
        {
            HelpName = "FILE",
            Description = "The certificate for https:// (PEM)",
        };
        var key = new Option<string?>("--key-file")
        {
            HelpName = "FILE",
            Description = "The key of that certificate (PEM)",
        };
        var application = Name(
            "--application",
            "The application that contains the routes",
            TrafficDocuments.GatewayApplication
        );
        var environment = Name("--environment", "The environment of the routes, routing rules and instances", "prod");
        var zone = Text("--zone", "NAME", "The zone of this gateway, for 'own-zone' in routing rules");
        var region = Text("--region", "NAME", "The region of this gateway, for 'own-region' in routing rules");
        var labels = new Option<string[]>("--label")
        {
            HelpName = "NAME=VALUE",
            Description = "A label of this gateway, to select overlays; may be given several times",
            AllowMultipleArgumentsPerToken = false,
        };
        labels.Validators.Add(result =>
        {
            foreach (var token in result.Tokens.Where(token => token.Value.IndexOf('=', StringComparison.Ordinal) <= 0))
            {
                result.AddError($"--label '{token.Value}': write NAME=VALUE.");
            }

            var names = result.Tokens.CountBy(static token => token.Value.Split('=')[0]);
            foreach (var (name, _) in names.Where(static one => one.Value > 1))
            {
                result.AddError($"--label '{name}' is repeated: give each name once.");
            }
        });
        var register = Text("--register", "SERVICE", "Register the gateway itself as a service with this name");
        var cache = new Option<string?>("--cache-dir")
        {
            HelpName = "DIRECTORY",
            Description =
                "The directory for the last good routes and instances, "
                + "which the gateway uses when no server can be reached",
        };
        var level = new Option<LogLevel>("--log-level")
        {
            HelpName = "LEVEL",
            Description = "The lowest level of messages to log: trace, debug, information, warning, error or critical",
            DefaultValueFactory = _ => LogLevel.Information,
        };
        var root = new RootCommand(
            """
            Runs a gateway: a reverse proxy. Its routes are configuration in Concord, and its backends are the instances in
            the service registry. docs/reference/gateway.md explains the routes.

            Example:
              concord-gateway --endpoints http://10.0.0.1:2379 --listen-urls http://0.0.0.0:8080
            """
        )
        {
            endpoints,
            listen,
            listenHttp2,
            admin,
            trusted,
            networks,
            sessions,
            certificate,
            key,
            application,
            environment,
            zone,
            region,
            labels,
            register,
            cache,
            level,
        };
        root.Validators.Add(result =>
        {
            // GetValue would throw an exception for an option with an error.
            var isSecure = new[] { listen, listenHttp2, admin }
                .SelectMany(option => WordsOf(result.GetResult(option)))
                .Any(static url => url.StartsWith("https:", StringComparison.OrdinalIgnoreCase));
            if (isSecure != result.GetResult(certificate) is not null || isSecure != result.GetResult(key) is not null)
            {
                result.AddError(
                    isSecure
                        ? "https:// needs --cert-file and --key-file."
                        : "--cert-file and --key-file are for https:// addresses, and there is none."
                );
            }

            if (result.GetResult(endpoints)?.Tokens is [var token] && FaultOf(token.Value) is { } fault)
            {
                result.AddError($"--endpoints: {fault}");
            }
        });
        root.SetAction(
            (parsed, stop) =>
                run(
                    new()
                    {
                        Endpoints = parsed.GetValue(endpoints) is { } text ? ConcordEndpoints.Parse(text) : [],
                        ListenUrls = parsed.GetValue(listen) ?? [],
                        ListenHttp2Urls = parsed.GetValue(listenHttp2) ?? [],
                        AdminUrl = parsed.GetValue(admin)![0],
                        TrustedProxies = parsed.GetValue(trusted) ?? [],
                        InstanceNetworks = parsed.GetValue(networks) ?? [],
                        PassesConsoleSessions = parsed.GetValue(sessions),
                        CertificateFile = parsed.GetValue(certificate),
                        KeyFile = parsed.GetValue(key),
                        Application = parsed.GetValue(application)!,
                        Environment = parsed.GetValue(environment)!,
                        Zone = parsed.GetValue(zone) ?? "",
                        Region = parsed.GetValue(region) ?? "",
                        Labels = (parsed.GetValue(labels) ?? [])
                            .Select(label => label.Split('=', 2))
                            .ToDictionary(parts => parts[0], parts => parts[1], StringComparer.Ordinal),
                        Register = parsed.GetValue(register) ?? "",
                        CacheDirectory = parsed.GetValue(cache),
                        LogLevel = parsed.GetValue(level),
                    },
                    stop
                )
        );
        return root;
    }

    private static Option<Uri[]> Urls(string name, string description, string otherwise) =>
        new(name)
        {
            HelpName = "URLS",
            Description = description,
            AllowMultipleArgumentsPerToken = false,
            DefaultValueFactory = _ => otherwise.Length > 0 ? [new Uri(otherwise)] : [],
            CustomParser = result =>
            {
                var urls = new List<Uri>();
                foreach (var text in WordsOf(result))
                {
                    if (
                        Uri.TryCreate(text, UriKind.Absolute, out var url)
                        && url.Scheme is "http" or "https"
                        && url.PathAndQuery == "/"
                    )
                    {
                        urls.Add(url);
                    }
                    else
                    {
                        result.AddError($"{name} '{text}': write http://HOST:PORT or https://HOST:PORT.");
                    }
                }

                return [.. urls];
            },
        };

    private static Option<IPNetwork[]> Networks(string name, string description) =>
        new(name)
        {
            HelpName = "NETWORKS",
            Description = description,
            AllowMultipleArgumentsPerToken = false,
            CustomParser = result =>
            {
                var networks = new List<IPNetwork>();
                foreach (var text in WordsOf(result))
                {
                    if (IPNetwork.TryParse(text, out var network))
                    {
                        networks.Add(network);
                    }
                    else if (IPAddress.TryParse(text, out var address))
                    {
                        networks.Add(
                            new(
                                address,
                                address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork ? 32 : 128
                            )
                        );
                    }
                    else
                    {
                        result.AddError(
                            $"{name} '{text}': write an address such as 192.0.2.7, "
                                + $"or a network such as 10.0.0.0/8, with all host bits zero."
                        );
                    }
                }

                return [.. networks];
            },
        };

    private static IEnumerable<string> WordsOf(SymbolResult? result) =>
        (result?.Tokens ?? []).SelectMany(static token =>
            token.Value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        );

    private static Option<string?> Text(string name, string helpName, string description) =>
        new(name) { HelpName = helpName, Description = description };

    private static Option<string> Name(string name, string description, string otherwise)
    {
        var option = new Option<string>(name)
        {
            HelpName = "NAME",
            Description = description,
            DefaultValueFactory = _ => otherwise,
        };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && !ConfigurationView.IsName(token.Value))
            {
                result.AddError($"{name} '{token.Value}': use lower-case letters, digits, '.', '_' and '-'.");
            }
        });
        return option;
    }

    private static string? FaultOf(string endpoints)
    {
        try
        {
            ConcordEndpoints.Parse(endpoints);
            return null;
        }
        catch (FormatException error)
        {
            return error.Message;
        }
    }
}
