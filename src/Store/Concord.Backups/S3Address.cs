namespace Concord.Backups;

/// <summary>An <c>s3://</c> address, with the settings from the variables that Amazon's own tools read.</summary>
internal sealed class S3Address
{
    private const string Scheme = "s3://";

    public required string Bucket { get; init; }

    /// <summary>It is empty, or ends with a slash.</summary>
    public required string Prefix { get; init; }

    public required string Region { get; init; }

    /// <summary>Null for Amazon.</summary>
    public Uri? Endpoint { get; init; }

    /// <summary>Otherwise the bucket is in the host name.</summary>
    public bool UsesPathStyle { get; init; }

    /// <summary>A role that a token admits to, as with IRSA on EKS. A null endpoint is Amazon's STS.</summary>
    public (string TokenFile, string Role, string? Session, Uri? Endpoint)? WebIdentity { get; init; }

    /// <summary>Null if the SDK must look for credentials: in a profile, or the role of the pod or machine.</summary>
    public (string Id, string Secret, string? Session)? Keys { get; init; }

    /// <remarks>Errors quote nothing, because people put passwords into URLs.</remarks>
    public static S3Address Parse(string text, Func<string, string?> variable)
    {
        var parts = text.StartsWith(Scheme, StringComparison.Ordinal)
            ? text[Scheme.Length..].TrimEnd('/').Split('/')
            : [""];
        if (
            parts.Any(static part => part is "" or "." or ".." || part.Any(static c => c == '?' || char.IsControl(c)))
            || !parts[0].All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_')
        )
        {
            throw Invalid(
                "The address must be a path or s3://BUCKET/PREFIX. Put the endpoint into AWS_ENDPOINT_URL, and the "
                    + "keys into AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY."
            );
        }

        var endpoint = EndpointOf("S3");
        return new()
        {
            Bucket = parts[0],
            Prefix = string.Concat(parts.Skip(1).Select(static part => part + "/")),
            Endpoint = endpoint,
            UsesPathStyle = Get("AWS_S3_ADDRESSING_STYLE") switch
            {
                null or "auto" => endpoint is not null && !RefusesPathStyle(endpoint),
                "path" => true,
                "virtual" => false,
                _ => throw Invalid("AWS_S3_ADDRESSING_STYLE must be path, virtual or auto."),
            },
            WebIdentity = (Get("AWS_WEB_IDENTITY_TOKEN_FILE"), Get("AWS_ROLE_ARN")) is ({ } file, { } role)
                ? (Path.GetFullPath(file), role, Get("AWS_ROLE_SESSION_NAME"), EndpointOf("STS"))
                : null,
            Region = Get("AWS_REGION")
                ?? Get("AWS_DEFAULT_REGION")
                ?? throw Invalid("Set AWS_REGION to the region of the bucket, or to us-east-1 if it has none."),
            Keys = (Get("AWS_ACCESS_KEY_ID"), Get("AWS_SECRET_ACCESS_KEY")) switch
            {
                (null, null) => null,
                ({ } id, { } secret) => (id, secret, Get("AWS_SESSION_TOKEN")),
                _ => throw Invalid("Set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY."),
            },
        };

        Uri? EndpointOf(string service)
        {
            var name = Get($"AWS_ENDPOINT_URL_{service}") is null ? "AWS_ENDPOINT_URL" : $"AWS_ENDPOINT_URL_{service}";
            return Get(name) is not { } value ? null
                : Uri.TryCreate(value, UriKind.Absolute, out var url)
                && url is { Scheme: "http" or "https", UserInfo: "" }
                    ? url
                : throw Invalid($"{name} must have the form https://HOST:PORT.");
        }

        // A Kubernetes secret that was made from a file often ends with a newline.
        string? Get(string name) => variable(name)?.Trim() is { Length: > 0 } value ? value : null;
    }

    public override string ToString() => $"{Scheme}{Bucket}/{Prefix}";

    /// <summary>Alibaba's OSS and Tencent's COS. An endpoint that names a bucket already is left as it is.</summary>
    private static bool RefusesPathStyle(Uri endpoint) =>
        endpoint.Host.Split('.')
            is [_, "aliyuncs", "com"]
                or ["s3", _, "aliyuncs", "com"]
                or ["cos", _, "myqcloud", "com"];

    private static BackupException Invalid(string message) => new(message) { Failure = BackupFailure.InvalidSettings };
}
