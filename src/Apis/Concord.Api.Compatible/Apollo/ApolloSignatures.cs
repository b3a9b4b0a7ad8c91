using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Http.InProcess;
using Concord.Protocol.V1;
using Concord.Store;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Api.Compatible.Apollo;

/// <summary>
/// Exchanges the signature of a request for a token. An access key is a secret setting <c>SECRET:TOKEN</c> in
/// <c>apollo-keys/all/APP</c>. docs/design/0056-unchanged-programs.md.
/// </summary>
internal sealed class ApolloSignatures(ConfigStore store, ConfigReader reader)
{
    private const string Scheme = "Apollo ";
    private const string KeysApplication = "apollo-keys";

    /// <summary>Not the defaults, because a right such as read-secrets on <c>*/dev</c> includes those.</summary>
    private const string KeysEnvironment = "all";

    /// <summary>As in Apollo. It limits how long a recorded request can be replayed.</summary>
    private const long ClockSkewMsMax = 60_000;

    private static readonly RequestCredentials Invalid = new RequestCredentials.Malformed(AuthRefusal.InvalidToken);

    public static RequestCredentials? Read(HttpRequest request) =>
        request.Headers.Authorization is [{ } header] && header.StartsWith(Scheme, StringComparison.Ordinal)
            ? new RequestCredentials.Signature(http =>
                http.RequestServices.GetRequiredService<ApolloSignatures>().VerifyAsync(http, header[Scheme.Length..])
            )
            : RequestCredentials.FromHeaders(request);

    [SuppressMessage("Security", "CA5350", Justification = "Apollo's clients sign with HMAC-SHA1.")]
    private static bool IsSignedWith(string secret, string text, string signature)
    {
        var hash = HMACSHA1.HashData(Encoding.UTF8.GetBytes(secret), Encoding.UTF8.GetBytes(text));
        return CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(Convert.ToBase64String(hash)),
            Encoding.UTF8.GetBytes(signature)
        );
    }

    /// <summary>With a reference, a publisher could join its own secret to a token that it cannot read.</summary>
    private static bool IsOneSecret(ResolvedSetting setting) =>
        setting.Mask is { } mask && SecretMask.AllIn(mask).FirstOrDefault() == mask;

    private async Task<RequestCredentials> VerifyAsync(HttpContext http, string claim)
    {
        var timestamp = http.Request.Headers["Timestamp"].ToString();
        if (
            claim.Split(':') is not [var application, var signature]
            || !long.TryParse(timestamp, NumberStyles.None, CultureInfo.InvariantCulture, out var signedAt)
            || Math.Abs(store.Time.GetUtcNow().ToUnixTimeMilliseconds() - signedAt) > ClockSkewMsMax
        )
        {
            return Invalid;
        }

        try
        {
            // The key may have been published at another member a moment ago.
            if (await FindAsync() is { } known)
            {
                return known;
            }

            await store.Read(http.RequestAborted);
            await Task.Yield();
            return await FindAsync() ?? Invalid;
        }
        catch (ConfigException e) when (e.Error.Code != ConfigErrorCode.SecretsUnavailable)
        {
            return Invalid;
        }
        catch (Exception e) when (e is ConfigException or StoreException)
        {
            return new RequestCredentials.Malformed(AuthRefusal.Unavailable);
        }

        Task<RequestCredentials?> FindAsync() =>
            store.RunAsync(WorkClass.ConfigRead, Find, http.RequestAborted, ForwardedClient.AddressOf(http));

        RequestCredentials? Find(ConfigState state)
        {
            var name = ForeignNames.Fold(application);
            var published = reader.At(state.Store, new(http.RequestAborted));
            var keys = published.Select(new(ViewKey.From(KeysApplication, KeysEnvironment, [name], [], "appId")));
            var signed = $"{timestamp}\n{http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget}";

            // Anonymous callers must not fill the cache of views with invented names.
            foreach (var key in keys.HasOwnLayers ? published.Get(keys).Settings.Where(IsOneSecret) : [])
            {
                if (key.Value.LastIndexOf(':') is > 0 and var at && IsSignedWith(key.Value[..at], signed, signature))
                {
                    return new RequestCredentials.Token(key.Value[(at + 1)..].Trim());
                }
            }

            return null;
        }
    }
}
