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

    private static readonly FrozenDictionary<string, Lazy<Asset>> Files = typeof(AssetFiles)
        .Assembly.GetManifestResourceNames()
        .Where(static name => name.StartsWith(Prefix, StringComparison.Ordinal))
        .ToFrozenDictionary(
            static name => name[Prefix.Length..],
            static name => new Lazy<Asset>(() => Asset.Read(name), LazyThreadSafetyMode.PublicationOnly)
        );

    private sealed record Asset(byte[] Plain, byte[] Brotli, string Hash)
    {
        public static Asset Read(string resource)
        {
            using var stream = typeof(AssetFiles).Assembly.GetManifestResourceStream(resource)!;
            using var plain = new MemoryStream();
            stream.CopyTo(plain);
            using var packed = new MemoryStream();
            using (var brotli = new BrotliStream(packed, CompressionLevel.Optimal, leaveOpen: true))
            {
                brotli.Write(plain.GetBuffer(), 0, (int)plain.Length);
            }

            return new(
                plain.ToArray(),
                packed.ToArray(),
                Convert.ToHexStringLower(SHA256.HashData(plain.ToArray()).AsSpan(0, 6))
            );
        }
    }

    /// <summary>The address of a file, relative to the console's root.</summary>
    public static string Url(string name) => $"{Prefix}{Files[name].Value.Hash}/{name}";

    public static Task AnswerAsync(HttpContext http)
    {
        var answer = http.Response;
        if (http.Request.RouteValues["name"] is not string name || !Files.TryGetValue(name, out var file))
        {
            answer.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        }

        // A page of another version may ask for another hash. It gets the present file, and must not keep it.
        var asset = file.Value;
        var isCurrent = http.Request.RouteValues["hash"] as string == asset.Hash;
        answer.Headers.CacheControl = isCurrent ? "public, max-age=31536000, immutable" : "no-cache";
        answer.Headers.XContentTypeOptions = "nosniff";
        answer.Headers.Vary = "Accept-Encoding";
        answer.ContentType = Path.GetExtension(name) switch
        {
            ".css" => "text/css; charset=utf-8",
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
        return answer.Body.WriteAsync(bytes, http.RequestAborted).AsTask();
    }
}
