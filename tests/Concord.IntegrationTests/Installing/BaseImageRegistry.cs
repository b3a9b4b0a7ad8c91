using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Concord.IntegrationTests.Installing;

/// <summary>
/// A container registry on loopback with one nearly empty image. It replaces the base image that the SDK would
/// download.
/// </summary>
internal sealed class BaseImageRegistry : IAsyncDisposable
{
    private const string ManifestType = "application/vnd.docker.distribution.manifest.v2+json";

    private readonly WebApplication _web;

    private BaseImageRegistry(WebApplication web) => _web = web;

    /// <summary>Host and port.</summary>
    public string Address => new Uri(_web.Urls.Single()).Authority;

    public string Image => $"{Address}/base:1";

    public static async Task<BaseImageRegistry> StartAsync(string architecture)
    {
        var (layer, content) = Layer();
        var config = JsonSerializer.SerializeToUtf8Bytes(
            new
            {
                architecture,
                os = "linux",
                config = new { Env = new[] { "PATH=/usr/bin:/bin" } },
                rootfs = new { type = "layers", diff_ids = new[] { Digest(content) } },
                history = new[] { new { created = "2026-01-01T00:00:00Z", created_by = "test" } },
            }
        );
        var manifest = JsonSerializer.SerializeToUtf8Bytes(
            new
            {
                schemaVersion = 2,
                mediaType = ManifestType,
                config = Described("application/vnd.docker.container.image.v1+json", config),
                layers = new[] { Described("application/vnd.docker.image.rootfs.diff.tar.gzip", layer) },
            }
        );

        var builder = WebApplication.CreateSlimBuilder();
        var web = builder.Build();
        web.Urls.Add("http://127.0.0.1:0");
        web.MapGet("/v2/", () => Results.Ok());
        web.MapMethods("/v2/base/manifests/{reference}", ["GET", "HEAD"], (HttpResponse response) =>
        {
            response.Headers["Docker-Content-Digest"] = Digest(manifest);
            return Results.Bytes(manifest, ManifestType);
        });
        web.MapGet("/v2/base/blobs/{digest}", (string digest) =>
            Results.Bytes(digest == Digest(config) ? config : layer)
        );
        await web.StartAsync();
        return new BaseImageRegistry(web);
    }

    public ValueTask DisposeAsync() => _web.DisposeAsync();

    private static (byte[] Packed, byte[] Content) Layer()
    {
        using var content = new MemoryStream();
        using (var tar = new TarWriter(content, leaveOpen: true))
        {
            tar.WriteEntry(new PaxTarEntry(TarEntryType.Directory, "home/"));
        }

        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true))
        {
            gzip.Write(content.ToArray());
        }

        return (packed.ToArray(), content.ToArray());
    }

    private static object Described(string mediaType, byte[] content) =>
        new
        {
            mediaType,
            size = content.Length,
            digest = Digest(content),
        };

    private static string Digest(byte[] bytes) => $"sha256:{Convert.ToHexStringLower(SHA256.HashData(bytes))}";
}
