using System.Security.Cryptography;
using System.Text;
using Concord.Client.Cache;
using Concord.Client.Configs;
using Concord.Client.Subscriptions;

namespace Concord.Cli.Sidecar;

/// <summary>
/// Makes the content of a file. Instances and typed documents need a server, so the last good content is saved too.
/// </summary>
/// <param name="format">One of <see cref="Formats"/>, if there is no template.</param>
internal sealed class FileRenderer(
    SidecarContext context,
    ManagedFile file,
    FileTemplate? template,
    string format,
    FollowedServices services
)
{
    public static readonly string[] Formats = ["json", "yaml", "properties", "env"];

    private readonly LastKnownGoodFile _cache = new(
        context.CacheDirectory,
        $"{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(context.View.Key + file.Path)))[..24]}.lkg",
        context.Log
    );
    private volatile Content? _written;

    public async Task ApplyAsync(SettingsSnapshot settings, CancellationToken stop)
    {
        var bytes = Encoding.UTF8.GetBytes(
            template is not null
                ? template.Render(
                    FileTemplate.Marked(settings.Settings, settings.Nulls),
                    await services.GetAsync(stop),
                    stop
                )
            : format == "env" ? context.Variables.ToScript(settings.Settings)
            : await DocumentAsync(settings, stop)
        );
        if (await file.WriteAsync(bytes, isPrivate: settings.Masks.Count > 0, stop))
        {
            context.Log.Note($"Wrote {file.Path} from release {settings.Release}.");
        }

        _written = new(settings.Version, bytes);
    }

    public void Save(SettingsSnapshot settings)
    {
        if (settings.Masks.Count > 0 && !context.CachesSecrets)
        {
            _cache.Delete();
        }
        else if (!settings.IsStaged && _written is { } written && written.Version == settings.Version)
        {
            _cache.Write(written.Bytes);
        }
    }

    public async Task RestoreAsync(CancellationToken stop)
    {
        if (_cache.TryRead(out var saved))
        {
            await file.WriteAsync(saved, isPrivate: context.CachesSecrets, stop);
        }
    }

    /// <summary>Only the server knows types and lists. A canary asks by its id, or older servers by release.</summary>
    private async Task<string> DocumentAsync(SettingsSnapshot settings, CancellationToken stop)
    {
        var (configs, wanted) = (context.Call.Client.Configs, Enum.Parse<DocumentFormat>(format, ignoreCase: true));
        var newest = await configs.GetEffectiveAsync(context.View, wanted, stop);
        if (newest.Version != settings.Version)
        {
            var id = InstanceIdentity.Of(context.Call.Client.Options.Host).Id;
            newest = await configs.GetForAsync(id, context.View, wanted, stop);
        }

        return newest.Version == settings.Version
            ? newest.Rendered
            : (
                await configs.GetEffectiveAsync(context.View with { Release = settings.Release }, wanted, stop)
            ).Rendered;
    }

    private sealed record Content(string Version, byte[] Bytes);
}
