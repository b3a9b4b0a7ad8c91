using Concord.Settings;

namespace Concord.Server.CommandLine;

/// <summary>The settings for signing in to the web console with OpenID Connect.</summary>
internal static class OidcFlags
{
    public static IReadOnlyList<ServerFlag> All { get; } =
    [
        new(
            "oidc-issuer",
            "URL",
            "OpenID Connect provider whose accounts may sign in to the web console, "
                + "such as https://login.example.com/realms/work",
            o => o.Oidc.Issuer?.OriginalString ?? "",
            static (ref o, text) => Url(text, ref o, static (o, v) => o with { Issuer = v })
        ),
        new(
            "oidc-client-id",
            "TEXT",
            "The client id of this server at the provider",
            o => o.Oidc.ClientId,
            static (ref o, text) => Word(text, ref o, static (o, v) => o with { ClientId = v })
        ),
        new(
            "oidc-client-secret-file",
            "FILE",
            "File with the client secret from the provider",
            o => o.Oidc.ClientSecretFile,
            static (ref o, text) => Word(text, ref o, static (o, v) => o with { ClientSecretFile = v })
        ),
        new(
            "oidc-roles",
            "GROUP=ROLE,…",
            "The roles that members of the provider's groups get; * stands for everybody with an account there",
            o => string.Join(',', o.Oidc.Roles.Select(static one => $"{one.Group}={one.Role}")),
            Roles
        ),
        new(
            "oidc-name-claim",
            "CLAIM",
            "The claim with the name of a person. It must be unique, and people must not be able to change it",
            o => o.Oidc.NameClaim,
            static (ref o, text) => Word(text, ref o, static (o, v) => o with { NameClaim = v })
        ),
        new(
            "oidc-groups-claim",
            "CLAIM",
            "The claim with the groups of a person",
            o => o.Oidc.GroupsClaim,
            static (ref o, text) => Word(text, ref o, static (o, v) => o with { GroupsClaim = v })
        ),
        new(
            "oidc-scopes",
            "SCOPE,…",
            "The scopes to request. Some providers return the groups only with the scope 'groups'",
            o => string.Join(',', o.Oidc.Scopes),
            Scopes
        ),
        new(
            "oidc-console-url",
            "URL",
            "The address of the console in a browser, if it is behind a proxy: "
                + "https://concord.example.com/console/",
            o => o.Oidc.Console?.OriginalString ?? "",
            static (ref o, text) => Url(text.TrimEnd('/') + "/", ref o, static (o, v) => o with { Console = v })
        ),
    ];

    /// <summary>Checks the settings that depend on each other.</summary>
    public static IEnumerable<OptionProblem> Check(ServerOptions options)
    {
        var oidc = options.Oidc;
        var others = new[]
        {
            (
                "--oidc-client-id",
                oidc.ClientId.Length > 0,
                "is missing; set the client id of this server at the provider"
            ),
            (
                "--oidc-client-secret-file",
                oidc.ClientSecretFile.Length > 0,
                "is missing; name the file with the secret that the provider gave"
            ),
            (
                "--oidc-roles",
                oidc.Roles.Count > 0,
                "is missing; without a role nobody may do anything. Write GROUP=ROLE"
            ),
        };
        foreach (var (flag, isGiven, remedy) in others)
        {
            if (isGiven != oidc.Issuer is not null)
            {
                yield return isGiven
                    ? new(flag, "is set, but there is no provider; add --oidc-issuer")
                    : new(flag, remedy);
            }
        }

        if (oidc.ClientSecretFile.Length > 0 && !File.Exists(oidc.ClientSecretFile))
        {
            yield return new(
                "--oidc-client-secret-file",
                $"'{oidc.ClientSecretFile}' does not exist; name a file that holds the secret and nothing else"
            );
        }
    }

    private static string? Word(string text, ref ServerOptions options, Func<OidcOptions, string, OidcOptions> set) =>
        FlagValue.NotEmpty(text, ref options, (o, v) => o with { Oidc = set(o.Oidc, v) });

    /// <summary>
    /// An attacker who can read or change this traffic can sign in as anybody. So without TLS, only addresses of this
    /// machine are allowed.
    /// </summary>
    private static string? Url(string text, ref ServerOptions options, Func<OidcOptions, Uri, OidcOptions> set)
    {
        if (
            !Uri.TryCreate(text, UriKind.Absolute, out var url)
            || !(url.Scheme == Uri.UriSchemeHttps || (url.Scheme == Uri.UriSchemeHttp && url.IsLoopback))
        )
        {
            return $"'{text}' is not allowed; write an address with https://, or with http:// on this machine";
        }

        options = options with { Oidc = set(options.Oidc, url) };
        return null;
    }

    private static string? Roles(ref ServerOptions options, string text)
    {
        var roles = new List<(string, string)>();
        foreach (var item in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            // The name of a group may contain '=', but the name of a role may not.
            var sign = item.LastIndexOf('=');
            if (sign < 1 || sign == item.Length - 1)
            {
                return $"'{item}' gives no role; write GROUP=ROLE";
            }

            roles.Add((item[..sign], item[(sign + 1)..]));
        }

        options = options with { Oidc = options.Oidc with { Roles = roles } };
        return roles.Count > 0 ? null : "is empty; leave it out or give it a value";
    }

    private static string? Scopes(ref ServerOptions options, string text)
    {
        var scopes = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (!scopes.Contains("openid"))
        {
            return $"'{text}' lacks 'openid'; add it, because without it the provider does not say who signs in";
        }

        options = options with { Oidc = options.Oidc with { Scopes = scopes } };
        return null;
    }
}
