using System.Text.Json.Nodes;
using Concord.Kernel;
using Concord.Store;

namespace Concord.Api.Compatible.Nacos;

/// <summary>Reads configurations, and tells listeners to read again.</summary>
internal sealed class NacosConfigs(NacosDocuments documents, NamedViews views, TimeProvider time)
{
    private static readonly TimeSpan LeaderCheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>The pauses before a notice is repeated. Together they outlast the three seconds of a read.</summary>
    private static readonly int[] RepeatAfterMs = [250, 1000, 4000];

    public async Task QueryAsync(NacosCall call)
    {
        var content = await documents.DeliverAsync(call.Context, NameOf(call));
        call.Content = content.Text.AsJsonString;
        call.Answer["md5"] = content.Text.Md5;
        call.Answer["contentType"] = content.Type;
    }

    public Task PublishAsync(NacosCall call) =>
        documents.WriteAsync(call.Context, NameOf(call), call.Body.Content ?? "", call.Body.CasMd5);

    public Task RemoveAsync(NacosCall call) => documents.WriteAsync(call.Context, NameOf(call), null, null);

    public async Task ListenAsync(NacosCall call)
    {
        var (connection, changed, isNewest) = (call.Connection, new JsonArray(), default(bool?));
        foreach (var held in call.Body.ConfigListenContexts?.OfType<NacosListenContext>() ?? [])
        {
            var key = held with { Md5 = null };
            if (call.Body.Listen == false)
            {
                connection.Listeners.TryRemove(key, out _);
                connection.Unsubscribe(key);
            }
            else if (
                connection.Listeners.GetValueOrDefault(key)?.HasChanged(call.Context.Caller, held.Md5 ?? "")
                ?? await SubscribeAsync(
                    call,
                    key,
                    held.Md5 ?? "",
                    isNewest ??= await views.TryCatchUpAsync(call.Context)
                )
            )
            {
                changed.Add((JsonNode)Echo(key));
            }
        }

        call.Answer["changedConfigs"] = changed;
    }

    /// <returns>True if the client must read again.</returns>
    private async Task<bool> SubscribeAsync(NacosCall call, NacosListenContext key, string held, bool isNewest)
    {
        var (name, position, md5) = (default(NacosDataId), default(NacosPosition), held);
        try
        {
            (position, var content) = await documents.ReadAsync(call.Context, name = NameOf(call, key));
            md5 = isNewest ? Md5Of(content) : held;

            // The client's content may be newer than this member's.
            position = Md5Of(content) == md5 ? position : null;
        }
        catch (RequestException e) when (NacosDocuments.ConcernsOneName(e))
        {
            if (name is null)
            {
                return false;
            }
        }

        var (connection, listener) = (call.Connection, new NacosListener(call.Context.Caller, md5 != held));
        connection.Subscribe(key, call.Context, async (context, end) =>
        {
            connection.Listeners[key] = listener;
            try
            {
                await FollowAsync(context, end);
            }
            finally
            {
                connection.Listeners.TryRemove(KeyValuePair.Create(key, listener));
            }
        });
        return md5 != held;

        // A client that hears of no change rests for minutes, so a refused name is tried again here.
        async Task FollowAsync(RequestContext context, CancellationToken end)
        {
            await using var polls = views.NewPolls(context, end);
            for (var (known, replaced) = (md5, held); ; end.ThrowIfCancellationRequested())
            {
                try
                {
                    if (position is not null)
                    {
                        listener.Know(known, replaced);
                        await documents.WaitAsync(context, position, polls, end);
                    }

                    while (position is null && !await views.TryCatchUpAsync(context, end))
                    {
                        await Task.Delay(LeaderCheckInterval, time, end);
                    }

                    (position, var content) = await documents.ReadAsync(context, name);
                    if (Md5Of(content) != known)
                    {
                        (known, replaced) = (Md5Of(content), known);
                        listener.Know(known, replaced);
                        listener.ExpectListen();
                        await NotifyAsync();
                        if (listener.MayHaveMissedNotice)
                        {
                            connection.Subscribe(listener, context, (_, stop) => RepeatAsync(stop));
                        }
                    }
                }
                catch (RequestException e) when (NacosDocuments.ConcernsOneName(e))
                {
                    position = null;
                    listener.Forget();
                    await polls.StopAsync();
                    await views.WaitForAccessAsync(end);
                }
            }
        }

        async Task RepeatAsync(CancellationToken end)
        {
            foreach (var pause in RepeatAfterMs)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(pause), time, end);
                if (!listener.MayHaveMissedNotice)
                {
                    return;
                }

                await NotifyAsync();
            }
        }

        Task NotifyAsync() => connection.PushAsync("ConfigChangeNotifyRequest", () => Echo(key));
    }

    private static string Md5Of(NacosContent? content) => content?.Text.Md5 ?? "";

    /// <summary>The names exactly as the client has sent them, because they are the keys of its cache.</summary>
    private static JsonObject Echo(NacosListenContext key) =>
        new()
        {
            ["dataId"] = key.DataId,
            ["group"] = key.Group,
            ["tenant"] = key.Tenant,
        };

    private NacosDataId NameOf(NacosCall call, NacosListenContext? key = null) =>
        documents.NameOf(
            key ?? new(call.Body.Tenant, call.Body.Group, call.Body.DataId, null),
            new(call.Connection.Instance, call.Connection.Labels, KeyStyles.OfAgent(call.Connection.Instance.Client))
        );
}
