using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Kernel;
using Concord.Settings;
using Concord.Store;

namespace Concord.Api.Compatible.Nacos;

/// <summary>Reads configurations, and tells listeners to read again.</summary>
internal sealed class NacosConfigs(NamedViews views, ConfigReader reader, CompatibleOptions options, TimeProvider time)
{
    /// <summary>Nacos' own limits for a data id, a group and a namespace together.</summary>
    private const int NameCharactersMax = 512;

    private static readonly TimeSpan LeaderCheckInterval = TimeSpan.FromSeconds(1);

    public async Task QueryAsync(NacosCall call)
    {
        var name = NameOf(call, new(call.Body.Tenant, call.Body.Group, call.Body.DataId, null));
        var isNewest = await views.TryCatchUpAsync(call.Context.Cancellation);
        var (_, content) = await views.ReadAsync(call.Context, name, (query, view) =>
        {
            reader.For(call.Context).NoteRead(query, view);
            return Render(call, name, view);
        });
        if (content is null)
        {
            throw isNewest
                ? AdapterErrors.NotFound("Nothing is published under this data id.", "See 'concord config list'.")
                : NamedViews.Uncertain();
        }

        call.Answer["content"] = content;
        call.Answer["md5"] = Md5(content);
        call.Answer["contentType"] = name.Document.Format?.Word() ?? "text";
    }

    public async Task ListenAsync(NacosCall call)
    {
        var (connection, changed) = (call.Connection, new JsonArray());
        var isNewest = await views.TryCatchUpAsync(call.Context.Cancellation);
        foreach (var held in call.Body.ConfigListenContexts?.OfType<NacosListenContext>() ?? [])
        {
            var key = held with { Md5 = null };
            if (call.Body.Listen == false)
            {
                connection.Unsubscribe(key);
                continue;
            }

            try
            {
                var name = NameOf(call, key);
                var (position, md5) = await views.ReadAsync(call.Context, name, (_, view) =>
                    Md5(Render(call, name, view))
                );
                var differs = (md5 ?? "") != (held.Md5 ?? "");
                connection.Subscribe(key, call.Context, (context, end) =>
                    FollowAsync(connection, key, position, differs && !isNewest, context, end)
                );
                if (differs && isNewest)
                {
                    changed.Add((JsonNode)Echo(key));
                }
            }
            catch (RequestException e) when (e.Error.Kind is ErrorKind.PermissionDenied or ErrorKind.Invalid)
            {
                // One refused name must not end the updates of the others. A query for it gets the reason.
                connection.Unsubscribe(key);
            }
        }

        call.Answer["changedConfigs"] = changed;
    }

    [SuppressMessage("Security", "CA5351", Justification = "Nacos' clients detect changes by MD5.")]
    private static string Md5(string content) =>
        Convert.ToHexStringLower(MD5.HashData(Encoding.UTF8.GetBytes(content)));

    /// <summary>Clients read a data id without an extension as properties.</summary>
    private string Render(NacosCall call, NacosDataId name, ResolvedView view)
    {
        var document =
            name.Document.Extension.Length > 0 ? name.Document : name.Document with { Extension = "properties" };
        return document.Render(
            view,
            name.IsProfileOf(view.Key) ? views.LayerOf(call.Context, view, name.Instance) : null
        );
    }

    /// <summary>The names exactly as the client has sent them, because they are the keys of its cache.</summary>
    private static JsonObject Echo(NacosListenContext key) =>
        new()
        {
            ["dataId"] = key.DataId,
            ["group"] = key.Group,
            ["tenant"] = key.Tenant,
        };

    /// <param name="isUndecided">The client has other content, which may be newer than this member's.</param>
    private async Task FollowAsync(
        NacosConnection connection,
        NacosListenContext key,
        ViewPosition position,
        bool isUndecided,
        RequestContext context,
        CancellationToken end
    )
    {
        while (isUndecided && !await views.TryCatchUpAsync(end))
        {
            await Task.Delay(LeaderCheckInterval, time, end);
        }

        await (isUndecided ? NotifyAsync() : Task.CompletedTask);
        while (true)
        {
            await views.WaitAsync(context, position, end);
            var before = position.Point;
            position = await views.FindAsync(context, position.Name);
            await (position.Point != before ? NotifyAsync() : Task.CompletedTask);
        }

        Task NotifyAsync() => connection.PushAsync("ConfigChangeNotifyRequest", () => Echo(key));
    }

    private NacosDataId NameOf(NacosCall call, NacosListenContext key) =>
        string.IsNullOrEmpty(key.DataId) || $"{key.Tenant}{key.Group}{key.DataId}".Length > NameCharactersMax
            ? throw AdapterErrors.Invalid("The data id is missing or too long.", "dataId", "Use APPLICATION.yaml.")
            : new(
                options.NacosEnvironment(key.Tenant),
                options.NacosGroup(key.Group),
                DocumentName.Parse(key.DataId),
                call.Connection.Labels,
                call.Connection.Instance
            )
            {
                NamesNamespace = key.Tenant is not (null or "" or "public"),
            };
}
