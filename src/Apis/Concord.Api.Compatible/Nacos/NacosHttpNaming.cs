using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Records;
using Concord.Store;

namespace Concord.Api.Compatible.Nacos;

/// <summary>The instances in the v1 API. Beats keep an ephemeral one alive, and callers poll.</summary>
internal sealed class NacosHttpNaming(NacosNaming naming, AdapterRegistry registry, NacosSpaces spaces)
{
    private const int Known = 10200;

    /// <summary>It makes a client register again.</summary>
    private const int Unknown = 20404;

    private const int BeatMsDefault = 5_000;
    private const int TimeoutMsDefault = 15_000;

    /// <summary>These clients get no pushes, so they ask more often than the others.</summary>
    private const int PollMs = 3_000;

    public async Task RegisterAsync(NacosForm form, RequestContext request)
    {
        var instance = InstanceOf(form);
        var ttl = form.Parsed<bool>("ephemeral") == false ? default(int?) : TtlOf(instance);
        await naming.RegisterAsync(request, ServiceOf(form), instance, ttl);
        await OkAsync(form);
    }

    public async Task DeregisterAsync(NacosForm form, RequestContext request)
    {
        await naming.DeregisterAsync(request, ServiceOf(form), InstanceOf(form));
        await OkAsync(form);
    }

    public async Task GetAsync(NacosForm form, RequestContext request)
    {
        var (service, wanted) = (ServiceOf(form), InstanceOf(form));
        if (wanted is not { Ip: { } ip, Port: { } port })
        {
            throw AdapterErrors.Invalid("The address is missing.", "ip", "Give the instance's ip and port.");
        }

        var all = await new RegistryReader(registry.Store(request)).InstancesAsync(service.Query, request.Cancellation);
        await form.Http.RespondAsync(
            (service with { Clusters = wanted.ClusterName ?? "" }).DetailOf(all, ip, port) ?? throw NoInstance()
        );
    }

    /// <summary>An operator's drain, weight and metadata. As in Nacos, it replaces the earlier update.</summary>
    public async Task UpdateAsync(NacosForm form, RequestContext request)
    {
        var wanted = InstanceOf(form);
        var known = await FindAsync(request, ServiceOf(form), wanted) ?? throw NoInstance();
        var (sent, writer) = (known.AsSent(), registry.Writer(request));

        // Spring Cloud Alibaba repeats its own values when it drains itself. They must not hold for its next version.
        var changes = InstanceOverride.From(
            sent is not null && wanted.Weight == (sent.Weight ?? 1) ? null : wanted.Weight,
            [.. (wanted.Metadata ?? []).Except(sent?.Metadata ?? [])]
        );
        await writer.OverrideAsync(known.Service, known.Id, changes, request.Cancellation);

        // An instance may register as disabled until it has warmed up. That is no operator's drain.
        await (
            wanted.Enabled != false
            && sent?.Enabled == false
            && known.Record is { State: InstanceState.Draining, Said: InstanceState.Draining }
                ? writer.SetStateAsync(
                    known.Service,
                    known.Id,
                    known.Record.Generation,
                    InstanceState.Passing,
                    "",
                    request.Cancellation
                )
                : (Task)
                    writer.SetDrainAsync(
                        known.Service,
                        known.Id,
                        wanted.Enabled == false,
                        "",
                        dryRun: false,
                        request.Cancellation
                    )
        );
        await OkAsync(form);
    }

    /// <summary>A beat with a description registers a lost instance, because some clients ignore the code.</summary>
    public async Task BeatAsync(NacosForm form, RequestContext request)
    {
        var (service, described) = (ServiceOf(form), form["beat"] is { } json ? InstanceOfBeat(json) : null);
        var known = await FindAsync(request, service, described ?? InstanceOf(form));
        var instance = known?.AsSent() ?? described;
        var isAlive = known is not null && await registry.TryRenewAsync(request, known);
        if (!isAlive && instance is not null)
        {
            await naming.RegisterAsync(request, service, instance, TtlOf(instance));
        }

        // Go's client registers as unhealthy by default, and relies on its beats.
        if (known is { Record: { Persistent: false, Said: InstanceState.Critical } })
        {
            await registry.Writer(request).HealAsync(known.Service, known.Id, request.Cancellation);
        }

        await form.Http.RespondAsync(
            new JsonObject
            {
                ["code"] = isAlive || instance is not null ? Known : Unknown,
                ["clientBeatInterval"] = Preserved(instance, "interval") ?? BeatMsDefault,
                ["lightBeatEnabled"] = true,
            }
        );
    }

    public async Task ListAsync(NacosForm form, RequestContext request)
    {
        var service = ServiceOf(form);
        var info = await naming.InfoAsync(request, service, form.Parsed<bool>("healthyOnly") == true);

        // Clients find their list by this name.
        var name = $"{service.Group.Name}@@{service.Name}";
        (info["name"], info["dom"], info["cacheMillis"]) = (name, name, PollMs);
        await form.Http.RespondAsync(info);
    }

    public async Task ServicesAsync(NacosForm form, RequestContext request)
    {
        var group = NacosGroup.Of(form["namespaceId"], form["groupName"], spaces);
        var (count, page) = await naming.NamesAsync(
            request,
            group,
            form.Parsed<int>("pageNo"),
            form.Parsed<int>("pageSize")
        );
        await form.Http.RespondAsync(new JsonObject { ["count"] = count, ["doms"] = page });
    }

    /// <summary>A JSON object with values of any type, or <c>KEY=VALUE</c> with commas.</summary>
    public static Dictionary<string, string> MetadataOf(string text)
    {
        var entries = text is ['{', ..] or "null"
            ? Read(text, "metadata", static json =>
                json.ValueKind == JsonValueKind.Null
                    ? []
                    : json.EnumerateObject().Select(static one => new[] { one.Name, TextOf(one.Value) ?? "" }).ToList()
            )
            : [.. text.Split(',').Select(static one => one.Split('=', 2))];
        return entries.TrueForAll(static one => one.Length == 2)
            ? entries.DistinctBy(static one => one[0]).ToDictionary(static one => one[0], static one => one[1])
            : throw NoObject("metadata");
    }

    public static NacosInstance InstanceOfBeat(string text) => Read(text, "beat", static json =>
        {
            return new NacosInstance(
                Field("ip"),
                int.TryParse(Field("port"), CultureInfo.InvariantCulture, out var port) ? port : null,
                double.TryParse(Field("weight"), CultureInfo.InvariantCulture, out var weight) ? weight : null,
                null,
                null,
                Field("cluster"),
                Field("metadata") is [_, ..] metadata ? MetadataOf(metadata) : null
            );

            string? Field(string name) => json.TryGetProperty(name, out var value) ? TextOf(value) : null;
        });

    private static T Read<T>(string text, string field, Func<JsonElement, T> read)
    {
        try
        {
            return read(JsonElement.Parse(text));
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw NoObject(field);
        }
    }

    private static string? TextOf(JsonElement value) =>
        value.ValueKind is JsonValueKind.String or JsonValueKind.Null ? value.GetString() : value.GetRawText();

    private static AdapterException NoInstance() =>
        AdapterErrors.NotFound("There is no such instance.", "Register it.");

    private static AdapterException NoObject(string field) =>
        AdapterErrors.Invalid($"The parameter '{field}' is not valid.", field, "Send a JSON object.");

    private static NacosInstance InstanceOf(NacosForm form) =>
        new(
            form["ip"],
            form.Parsed<int>("port"),
            form.Parsed<double>("weight"),
            form.Parsed<bool>("healthy"),
            form.Parsed<bool>("enabled") ?? form.Parsed<bool>("enable"),
            form["clusterName"] ?? form["cluster"],
            form["metadata"] is { } metadata ? MetadataOf(metadata) : null
        );

    private static int TtlOf(NacosInstance instance) =>
        Math.Clamp(
            (int)Math.Ceiling((Preserved(instance, "timeout") ?? TimeoutMsDefault) / 1000.0),
            RegistryLimits.TtlSecondsMin,
            RegistryLimits.TtlSecondsMax
        );

    /// <summary>Milliseconds that an instance has chosen in its metadata.</summary>
    private static int? Preserved(NacosInstance? instance, string name) =>
        int.TryParse(
            instance?.Metadata?.GetValueOrDefault($"preserved.heart.beat.{name}"),
            CultureInfo.InvariantCulture,
            out var ms
        )
        && ms > 0
            ? ms
            : null;

    private static Task OkAsync(NacosForm form) => form.Http.RespondAsync("ok"u8.ToArray(), NacosApi.Text);

    /// <summary>For a write, which checks its own right. An instance that the caller may not know is unknown.</summary>
    private async Task<RegistryInstance?> FindAsync(
        RequestContext request,
        NacosService service,
        NacosInstance instance
    )
    {
        var state = await registry.Store(request).ReadAsync(request.Cancellation);
        return service.Find(instance, state) is { } known && state.Rights.MayKnow(known) ? known : null;
    }

    private NacosService ServiceOf(NacosForm form)
    {
        var (group, name) = form["serviceName"]?.Split("@@", 2) is [var first, var second]
            ? (first, second)
            : (form["groupName"], form["serviceName"]);
        return NacosService.Of(NacosGroup.Of(form["namespaceId"], group, spaces), name, form["clusters"]);
    }
}
