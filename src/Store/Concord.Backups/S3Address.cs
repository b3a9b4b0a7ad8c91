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

        Uri? endpoint = null;
        if (
            (Get("AWS_ENDPOINT_URL_S3") ?? Get("AWS_ENDPOINT_URL")) is { } url
            && !(
                Uri.TryCreate(url, UriKind.Absolute, out endpoint)
                && endpoint is { Scheme: "http" or "https", UserInfo: "" }
            )
        )
        {
            throw Invalid("AWS_ENDPOINT_URL must have the form https://HOST:PORT.");
        }

        return new()
        {
            Bucket = parts[0],
            Prefix = string.Concat(parts.Skip(1).Select(static part => part + "/")),
            Endpoint = endpoint,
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

        // A Kubernetes secret that was made from a file often ends with a newline.
        string? Get(string name) => variable(name)?.Trim() is { Length: > 0 } value ? value : null;
    }

    public override string ToString() => $"{Scheme}{Bucket}/{Prefix}";

    private static BackupException Invalid(string message) => new(message) { Failure = BackupFailure.InvalidSettings };
}
