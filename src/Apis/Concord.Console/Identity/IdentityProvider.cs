using System.Buffers.Text;
using System.Security.Claims;
using System.Text.Json;
using Concord.WebConsole.Hosting;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Concord.WebConsole.Identity;

/// <summary>
/// Signs people in at an OpenID Connect provider, with the framework's own handler. The provider only proves who they
/// are. The session is the console's own, as after a password.
/// </summary>
internal sealed class IdentityProvider(ProviderSettings settings, IServiceProvider services)
{
    /// <summary>Where the provider sends browsers back to, relative to the console's root.</summary>
    public const string AnswerPlace = "signin/answer";

    private const string SchemeName = "provider";

    /// <summary>Somebody waits for the page, so a provider that needs longer counts as unavailable.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(10);

    /// <summary>The result of the framework's handler.</summary>
    private sealed class Outcome(string groupsClaim)
    {
        public ClaimsPrincipal? Principal { get; set; }

        public string Back { get; set; } = "";

        public GroupsClaim Groups { get; } = new(groupsClaim);

        public Exception? Failure { get; set; }
    }

    public static void AddTo(IServiceCollection services, ProviderSettings settings)
    {
        // The framework asks for a configuration. An empty one is enough.
        services.AddSingleton<IConfiguration>(new ConfigurationBuilder().Build());
        services.AddSingleton(settings);
        services.AddSingleton<IdentityProvider>();
        services.AddAuthentication().AddOpenIdConnect(SchemeName, options => Set(options, settings));
        services.PostConfigure<OpenIdConnectOptions>(SchemeName, static options =>
            options.Backchannel.MaxResponseContentBufferSize = ProviderSettings.AnswerBytesMax
        );
    }

    /// <summary>Sends the browser to the provider.</summary>
    /// <param name="back">The next page, relative to the console's root.</param>
    /// <exception cref="ProviderException">The provider does not answer correctly.</exception>
    public async Task AskAsync(HttpContext http, IConsoleServer server, string back)
    {
        // If the provider offers it, the handler sends it the request before the browser goes there (RFC 9126).
        using var place = await TakePlaceAsync(http, server);
        try
        {
            await (await HandlerAsync(http)).ChallengeAsync(new() { RedirectUri = "/" + back });
        }
        catch (Exception e)
            when (e
                    is InvalidOperationException
                        or HttpRequestException
                        or OpenIdConnectProtocolException
                        or TaskCanceledException
                && !http.RequestAborted.IsCancellationRequested
            )
        {
            throw new ProviderException(
                $"{settings.Name} does not answer correctly, so nobody can sign in with it now.",
                e
            );
        }
    }

    /// <summary>Receives the provider's answer from the browser.</summary>
    /// <exception cref="ProviderException">It does not prove who the person is.</exception>
    public async Task<(ProvenPerson Person, string Back)> ReceiveAsync(HttpContext http, IConsoleServer server)
    {
        var outcome = new Outcome(settings.GroupsClaim);
        http.Features.Set(outcome);
        using (await TakePlaceAsync(http, server))
        {
            await (await HandlerAsync(http)).HandleRequestAsync();
        }

        // The request may wait for a long time, and nothing counts what the provider has sent.
        http.Features.Set<Outcome>(null);
        if (outcome.Principal is not { } principal)
        {
            throw new ProviderException(
                $"The sign-in with {settings.Name} did not succeed. Try again.",
                outcome.Failure
            );
        }

        var groups = principal
            .FindAll(settings.GroupsClaim)
            .Select(static claim => claim.Value)
            .Union(outcome.Groups.Names)
            .ToList();
        var name = principal.FindFirst(settings.NameClaim)?.Value;
        return string.IsNullOrWhiteSpace(name)
            ? throw new ProviderException(
                $"{settings.Name} did not send the claim '{settings.NameClaim}' with your name. "
                    + $"The operator of this server can choose another claim with --oidc-name-claim.",
                null
            )
            : (
                new(name, principal.FindFirst("sub")?.Value ?? "", groups)
                {
                    GroupsProblem = groups.Count > 0 ? null : outcome.Groups.Problem,
                },
                outcome.Back
            );
    }

    private static void Set(OpenIdConnectOptions options, ProviderSettings settings)
    {
        options.Authority = settings.Issuer.OriginalString;
        options.RequireHttpsMetadata = settings.Issuer.Scheme == Uri.UriSchemeHttps;
        options.ClientId = settings.ClientId;
        options.ResponseType = OpenIdConnectResponseType.Code;

        // The provider answers by a link and not by a form, so that browsers send the cookies of this sign-in.
        options.ResponseMode = OpenIdConnectResponseMode.Query;
        options.CallbackPath = $"{Places.Root}/{AnswerPlace}";
        options.Scope.Clear();
        foreach (var scope in settings.Scopes)
        {
            options.Scope.Add(scope);
        }

        options.DisableTelemetry = true;
        options.MapInboundClaims = false;
        options.GetClaimsFromUserInfoEndpoint = true;
        options.ClaimActions.MapJsonKey(settings.NameClaim, settings.NameClaim);
        options.ClaimActions.MapJsonKey(settings.GroupsClaim, settings.GroupsClaim);
        options.BackchannelTimeout = TimeLimit;
        options.BackchannelHttpHandler = new SocketsHttpHandler
        {
            MaxConnectionsPerServer = ProviderSettings.ConnectionsMax,
        };

        // The handler requires a scheme although it signs nobody in.
        options.SignInScheme = "none";
        foreach (var cookie in new[] { options.CorrelationCookie, options.NonceCookie })
        {
            // Behind a proxy, the console may be below any path.
            cookie.Path = "/";
            cookie.SameSite = SameSiteMode.Lax;
            cookie.SecurePolicy = CookieSecurePolicy.SameAsRequest;
        }

        options.Events.OnRedirectToIdentityProvider = context =>
        {
            if (settings.Console is { } console)
            {
                context.ProtocolMessage.RedirectUri = new Uri(console, AnswerPlace).AbsoluteUri;
            }

            return Task.CompletedTask;
        };
        options.Events.OnTokenValidated = static context =>
        {
            var claims = JsonElement.Parse(Base64Url.DecodeFromChars(context.SecurityToken.RawPayload));
            context.HttpContext.Features.GetRequiredFeature<Outcome>().Groups.Read(claims);
            return Task.CompletedTask;
        };
        options.Events.OnUserInformationReceived = static context =>
        {
            context.HttpContext.Features.GetRequiredFeature<Outcome>().Groups.Read(context.User.RootElement);
            return Task.CompletedTask;
        };
        options.Events.OnTicketReceived = static context =>
        {
            var outcome = context.HttpContext.Features.GetRequiredFeature<Outcome>();
            (outcome.Principal, outcome.Back) = (context.Principal, context.ReturnUri?.TrimStart('/') ?? "");
            context.HandleResponse();
            return Task.CompletedTask;
        };
        options.Events.OnRemoteFailure = static context =>
        {
            context.HttpContext.Features.GetRequiredFeature<Outcome>().Failure = context.Failure;
            context.HandleResponse();
            return Task.CompletedTask;
        };
    }

    private async Task<IDisposable> TakePlaceAsync(HttpContext http, IConsoleServer server)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        waiting.CancelAfter(TimeLimit);
        try
        {
            return await server.TakeProviderPlaceAsync(http, waiting.Token);
        }
        catch (OperationCanceledException) when (!http.RequestAborted.IsCancellationRequested)
        {
            throw new ProviderException($"Too many sign-ins wait for {settings.Name}. Try again after a pause.", null);
        }
    }

    private async Task<OpenIdConnectHandler> HandlerAsync(HttpContext http)
    {
        var handler = services.GetRequiredService<OpenIdConnectHandler>();
        await handler.InitializeAsync(new(SchemeName, null, typeof(OpenIdConnectHandler)), http);
        handler.Options.ClientSecret = settings.ReadSecret();
        return handler;
    }
}

/// <summary>The provider did not sign anybody in. The message is for the person who tried.</summary>
internal sealed class ProviderException(string message, Exception? reason) : Exception(message, reason);
