using Concord.Documents.Formats;
using Concord.Kernel;
using Concord.Migration.Serving;
using Concord.Store;

namespace Concord.Api.Compatible.Nacos;

/// <summary>The point from which to wait for a change of a data id.</summary>
/// <param name="Entry">The metadata that the name gives while no configuration has it.</param>
internal sealed record NacosPosition(ViewPosition Views, DubboEntry? Entry, long EntryRevision);

/// <summary>What a data id gives, over gRPC and HTTP: its configuration, or else Dubbo's metadata.</summary>
internal sealed class NacosDocuments(NamedViews views, DubboMetadata metadata, NacosSpaces spaces)
{
    /// <summary>Nacos' own limits for a data id, a group and a namespace together.</summary>
    private const int NameCharactersMax = 512;

    /// <summary>One refused name must not end the updates of the others. A query for it gets the reason.</summary>
    public static bool ConcernsOneName(RequestException e) =>
        e.Error.Kind is ErrorKind.PermissionDenied or ErrorKind.Invalid or ErrorKind.Unprocessable;

    public NacosDataId NameOf(NacosListenContext key, Asker asker) =>
        string.IsNullOrEmpty(key.DataId) || $"{key.Tenant}{key.Group}{key.DataId}".Length > NameCharactersMax
            ? throw AdapterErrors.Invalid("The data id is missing or too long.", "dataId", "Use APPLICATION.yaml.")
            : new(key, spaces.Options, asker);

    /// <summary>The content for a client that asks for it.</summary>
    public async Task<NacosContent> DeliverAsync(RequestContext request, NacosDataId name)
    {
        await views.TryCatchUpAsync(request);
        return (await ReadAsync(request, name, isDelivered: true)).Content
            ?? throw AdapterErrors.NotFound("Nothing is published under this data id.", "See 'concord config list'.");
    }

    public async Task<(NacosPosition Position, NacosContent? Content)> ReadAsync(
        RequestContext request,
        NacosDataId name,
        bool isDelivered = false
    )
    {
        var (position, content) = await views.ReadAsync(request, name, isDelivered);
        if (content is not null || EntryOf(name) is not { } entry)
        {
            return (new(position, null, 0), content);
        }

        var (revision, text) = metadata.Read(request, entry);
        return (new(position, entry, revision), text is null ? null : new(text, ConfigFormat.Text));
    }

    public Task WaitAsync(RequestContext request, NacosPosition position, CancellationToken cancellation) =>
        position.Entry is not { } entry
            ? views.WaitAsync(request, position.Views, cancellation)
            : LongPolls.FirstAsync(
                [
                    end => views.WaitAsync(request, position.Views, end),
                    end => metadata.WaitAsync(entry, position.EntryRevision, end),
                ],
                cancellation
            );

    /// <summary>The same for a connected listener. Metadata has no views that it would be an instance of.</summary>
    public async Task WaitAsync(
        RequestContext request,
        NacosPosition position,
        LastingPolls polls,
        CancellationToken end
    )
    {
        if (position.Entry is null)
        {
            await views.WaitAsync(polls, position.Views);
            return;
        }

        await polls.StopAsync();
        await WaitAsync(request, position, end);
    }

    /// <inheritdoc cref="DubboMetadata.WriteAsync"/>
    public async Task WriteAsync(RequestContext request, NacosDataId name, string? content, string? casMd5)
    {
        if (EntryOf(name) is not { } entry)
        {
            throw AdapterErrors.ReadOnly();
        }

        await views.TryCatchUpAsync(request);
        await (
            (await views.ReadAsync(request, name)).Answer is null
                ? metadata.WriteAsync(request, entry, content, casMd5)
                : throw AdapterErrors.ReadOnly()
        );
    }

    private DubboEntry? EntryOf(NacosDataId name) =>
        DubboName.Of(name.Key.Group is [_, ..] group ? group : NacosNames.DefaultGroup, name.Key.DataId!) is { } dubbo
            ? new(dubbo, spaces.Of(name.Key.Tenant))
            : null;
}
