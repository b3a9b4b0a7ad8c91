namespace Concord.Routing;

/// <summary>For the server's master key, and for the references of a service.</summary>
internal static class VaultNamespaces
{
    /// <summary>Vault joins the header and the path, so a path that begins with the namespace gets no header.</summary>
    public static void Add(HttpRequestMessage request, string? name)
    {
        name = name?.Trim().Trim('/');
        if (name is { Length: > 0 } && !$"/{request.RequestUri}".Contains($"/v1/{name}/", StringComparison.Ordinal))
        {
            request.Headers.TryAddWithoutValidation("X-Vault-Namespace", string.Concat(name.Split()));
        }
    }
}
