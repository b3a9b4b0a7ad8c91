using System.Collections.Frozen;
using System.IO.Compression;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Hosting;

/// <summary>
/// Serves the files that pages refer to. They are in the assembly. Their addresses contain a hash of their content, so
/// browsers can keep them for ever and still load the new ones at once after an update.
/// </summary>
internal static class AssetFiles
{
    private const string Prefix = "assets/";

    /// <summary>Monaco needs inline styles. It runs in a frame of its own, so that pages need not allow them.</summary>
    private const string EditorPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src data:; font-src data:; "
        + "form-action 'none'; base-uri 'none'; frame-ancestors 'self'";

    private static readonly FrozenDictionary<string, Lazy<Asset>> Files = typeof(AssetFiles)
        .Assembly.GetManifestResourceNames()
        .Where(static name => name.StartsWith(Prefix, StringComparison.Ordinal))
        .ToFrozenDictionary(
            static name => name[Prefix.Length..],
            static name => new Lazy<Asset>(() => Asset.Read(name), LazyThreadSafetyMode.PublicationOnly)
        );

    private static readonly Lock Loading = new();

    private sealed record Asset(byte[] Plain, byte[] Brotli, string Hash)
    {
        public static Asset Read(string resource)
        {
            using var stream = typeof(AssetFiles).Assembly.GetManifestResourceStream(resource)!;
            var plain = new byte[stream.Length];
            stream.ReadExactly(plain);
            using var packed = new MemoryStream();
            using (var brotli = new BrotliStream(packed, CompressionLevel.Optimal, leaveOpen: true))
            {
                brotli.Write(plain);
            }

            return new(plain, packed.ToArray(), Convert.ToHexStringLower(SHA256.HashData(plain).AsSpan(0, 6)));
        }
    }

    /// <summary>The address of a file, relative to the console's root.</summary>
    public static string Url(string name) => $"{Prefix}{Load(Files[name]).Hash}/{name}";

    public static Task AnswerAsync(HttpContext http)
    {
        var answer = http.Response;
        if (http.Request.RouteValues["name"] is not string name || !Files.TryGetValue(name, out var file))
        {
            answer.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        }

        // A page of another version may ask for another hash. It gets the present file, and must not keep it.
        var asset = Load(file);
        var isCurrent = http.Request.RouteValues["hash"] as string == asset.Hash;
        answer.Headers.CacheControl = isCurrent ? "public, max-age=31536000, immutable" : "no-cache";

        // The editor loads its parts under its own hash, so browsers ask for each whether it has changed.
        answer.Headers.ETag = $"W/\"{asset.Hash}\"";
        if (http.Request.Headers.IfNoneMatch == answer.Headers.ETag)
        {
            answer.StatusCode = StatusCodes.Status304NotModified;
            return Task.CompletedTask;
        }

        answer.Headers.ContentSecurityPolicy = EditorPolicy;
        answer.Headers.XContentTypeOptions = "nosniff";
        answer.Headers.Vary = "Accept-Encoding";
        answer.ContentType = Path.GetExtension(name) switch
        {
            ".css" => "text/css; charset=utf-8",
            ".html" => "text/html; charset=utf-8",
            ".js" => "text/javascript; charset=utf-8",
            ".svg" => "image/svg+xml",
            var other => throw new InvalidOperationException($"No content type is known for {other}."),
        };
        var isPacked = http.Request.Headers.AcceptEncoding.ToString().Contains("br", StringComparison.Ordinal);
        if (isPacked)
        {
            answer.Headers.ContentEncoding = "br";
        }

        var bytes = isPacked ? asset.Brotli : asset.Plain;
        answer.ContentLength = bytes.Length;
        return SendAsync(http, bytes);
    }

    /// <summary>The editor has megabytes, so simultaneous first requests must not each compress it.</summary>
    private static Asset Load(Lazy<Asset> file)
    {
        lock (Loading)
        {
            return file.Value;
        }
    }

    /// <summary>The web server copies all that it is given at once, for each slow client.</summary>
    private static async Task SendAsync(HttpContext http, byte[] bytes)
    {
        const int ChunkBytes = 32 * 1024;
        for (var at = 0; at < bytes.Length && !http.RequestAborted.IsCancellationRequested; at += ChunkBytes)
        {
            await http.Response.Body.WriteAsync(
                bytes.AsMemory(at, Math.Min(ChunkBytes, bytes.Length - at)),
                http.RequestAborted
            );
        }
    }
}
