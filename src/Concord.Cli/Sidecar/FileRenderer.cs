using System.Security.Cryptography;
using System.Text;
using Concord.Client.Cache;
using Concord.Client.Configs;
using Concord.Client.Subscriptions;

namespace Concord.Cli.Sidecar;

/// <summary>
/// Makes the content of a file. Instances and typed documents need a server, so the last good content is saved too.
/// </summary>
/// <param name="format">One of <see cref="Formats"/>. Empty if there is a template.</param>
internal sealed class FileRenderer(
    SidecarContext context,
    ManagedFile file,
    FileTemplate? template,
    string format,
    FollowedServices services
)
{
    public static readonly string[] Formats = ["json", "yaml", "properties", "env", "docker-env"];

    private readonly LastKnownGoodFile _cache = new(
        context.CacheDirectory,
        $"{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(context.View.Key + file.Path)))[..24]}.lkg",
        context.Log
    );
    private Content? _unsaved;

    /// <summary>Processes with the same template or format, and the same check, give the same answers.</summary>
    public string Validator =>
        Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes($"{template?.Source ?? format}\0{file.Check}"))
        )[..16];

    /// <summary>The format in which the servers make the content. Unspecified if this process makes it.</summary>
    public DocumentFormat ServerFormat { get; } =
        format is "" or "env" or "docker-env"
            ? DocumentFormat.Unspecified
            : Enum.Parse<DocumentFormat>(format, ignoreCase: true);

    /// <summary>Fails as <see cref="DeliverAsync"/> would, but changes nothing. False if it cannot tell.</summary>
    public async Task<bool> ValidateAsync(SettingsSnapshot proposed, CancellationToken stop)
    {
        var bytes = await RenderAsync(proposed, context.Variables with { Warn = static _ => { } }, stop);
        return await file.TryCheckAsync(bytes, isPrivate: proposed.Masks.Count > 0, stop);
    }

    public async Task<bool> DeliverAsync(SettingsSnapshot settings, CancellationToken stop)
    {
        var bytes = await RenderAsync(settings, context.Variables, stop);
        if (await file.WriteAsync(bytes, isPrivate: settings.Masks.Count > 0, stop))
        {
            context.Log.Note($"Wrote {file.Path} from release {settings.Release}.");
        }

        _unsaved = new(settings, bytes);
        return true;
    }

    /// <param name="current">The settings in use. Their content is saved once they are not being rolled out.</param>
    public void Save(SettingsSnapshot? current)
    {
        if (current is null || _unsaved is not var (written, bytes) || written.Version != current.Version)
        {
            return;
        }

        // The values of references are saved in no cache.
        if (written.Masks.Count > 0 && (!context.CachesSecrets || context.Secrets.AreIn(current)))
        {
            _cache.Delete();
            _unsaved = null;
        }
        else if (!current.IsStaged)
        {
            _cache.Write(bytes);
            _unsaved = null;
        }
    }

    /// <param name="saved">The last known good settings, if there are any.</param>
    public async Task RestoreAsync(SettingsSnapshot? saved, CancellationToken stop)
    {
        if (_cache.TryRead(out var content))
        {
            await file.WriteAsync(content, isPrivate: context.CachesSecrets && saved is not { Masks.Count: 0 }, stop);
        }
    }

    private async Task<byte[]> RenderAsync(
        SettingsSnapshot settings,
        EnvironmentVariables variables,
        CancellationToken stop
    ) =>
        Encoding.UTF8.GetBytes(
            template is not null
                ? template.Render(
                    FileTemplate.Marked(settings.Settings, settings.Nulls),
                    await services.GetAsync(stop),
                    stop
                )
            : format == "env" ? variables.ToScript(settings.Settings)
            : format == "docker-env" ? variables.ToEnvFile(settings.Settings)
            : context.Secrets.ResolveIn(await DocumentAsync(settings, stop), isProperties: format == "properties")
        );

    /// <summary>Only the server knows types and lists. A canary asks by its id, and a late caller by release.</summary>
    private async Task<string> DocumentAsync(SettingsSnapshot settings, CancellationToken stop)
    {
        if (settings.IsProposed)
        {
            return settings.Rendered;
        }

        var (configs, wanted) = (context.Call.Client.Configs, ServerFormat);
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

    private sealed record Content(SettingsSnapshot Settings, byte[] Bytes);
}
