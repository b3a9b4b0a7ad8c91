using Concord.Api.Errors;
using Concord.Api.Native.Configs;
using Concord.Api.Native.Rollouts;
using Concord.Api.Native.Rpc;
using Concord.Http;
using Concord.Mvcc;
using Concord.Operations;
using Concord.Paxos;
using Concord.Protocol.V1;
using Concord.Regions;
using Concord.Regions.Rollouts;
using Concord.Store;
using Google.Protobuf;
using Grpc.Core;
using Region = Concord.Regions.Region;

namespace Concord.Api.Native.Regions;

/// <summary>concord.v1's Regions service. Only the root role may use it.</summary>
public sealed partial class RegionsService(
    IStore store,
    ConfigAccess access,
    RescueAudit auditLog,
    RegionDirectory regions,
    GlobalValues values,
    SharedReleases releases,
    RegionKeeper keeper,
    RolloutAccess rollouts,
    MemberEditor members
) : Protocol.V1.Regions.RegionsBase
{
    /// <summary>Each region asks all others once a second.</summary>
    private const int RegionsMax = 9;

    private const int NameCharactersMax = 100;

    public override Task<ListRegionsResponse> ListRegions(ListRegionsRequest request, ServerCallContext context) =>
        Task.FromResult(List());

    public override Task<ListRegionsResponse> ChangeRegions(ChangeRegionsRequest request, ServerCallContext context) =>
        TryAsync(async () =>
        {
            await store.RequireRootAsync(context).ConfigureAwait(false);
            var present = regions.List.Regions;
            if (request.Leave || present is [var last] && last.Name == request.Remove)
            {
                await RecordAsync("region.leave", regions.Here?.Name ?? "", context).ConfigureAwait(false);
                await regions.LeaveAsync(context.CancellationToken).ConfigureAwait(false);
                return List();
            }

            var wanted = request.Add is { } add ? Of(add) : null;
            var here = await HereAsync(request, context.CancellationToken).ConfigureAwait(false);
            await RecordAsync(wanted is null ? "region.remove" : "region.add", wanted?.Name ?? request.Remove, context)
                .ConfigureAwait(false);
            var hasChanged = await regions
                .ChangeAsync(
                    known => wanted is null ? Without(known, request.Remove) : With(known, wanted),
                    known =>
                        wanted is null
                            ? known.All(one => one.Name != request.Remove)
                            : known.Any(one => one.Name == wanted.Name && one.IsReachedLike(wanted)),
                    here,
                    context.CancellationToken
                )
                .ConfigureAwait(false);
            if (hasChanged)
            {
                return List();
            }

            if (wanted is null)
            {
                throw Unknown(request.Remove);
            }

            // Somebody may want to add a cluster again that has lost its data.
            await regions.RequireSameAsync(wanted.Name, context.CancellationToken).ConfigureAwait(false);
            return List();
        });

    public override Task<Protocol.V1.GlobalValue> SetGlobal(SetGlobalRequest request, ServerCallContext context) =>
        TryAsync(async () =>
        {
            Check(request.Key);
            if (request.Key.StartsWith(RegionKeys.Releases, StringComparison.Ordinal))
            {
                throw Invalid(
                    $"Names that begin with '{RegionKeys.Releases}' are for releases. "
                        + $"Use 'concord config publish APP/ENV -m REASON --all-regions'."
                );
            }

            if (request.Value.Length > GlobalValues.BytesMax)
            {
                throw Invalid(
                    $"The value has {request.Value.Length} bytes. "
                        + $"A shared value can have at most {GlobalValues.BytesMax} bytes."
                );
            }

            await store.RequireRootAsync(context).ConfigureAwait(false);
            using var room = values.RequireRoom(request.Key, request.Value.Length);
            var content = request.Value.ToByteArray();
            var (value, hasChanged) = await values
                .ChangeAsync(
                    request.Key,
                    present =>
                        request.HasExpectedVersion && request.ExpectedVersion != present.Version ? null : content,
                    context.CancellationToken
                )
                .ConfigureAwait(false);
            return hasChanged
                ? Show(value)
                : throw new RpcException(
                    new(
                        StatusCode.Aborted,
                        $"The value has version {value.Version}, not {request.ExpectedVersion}. "
                            + $"Read it, and set it again if you still want to."
                    )
                );
        });

    public override Task<Protocol.V1.GlobalValue> GetGlobal(GetGlobalRequest request, ServerCallContext context) =>
        TryAsync(async () =>
        {
            Check(request.Key);
            if (request.Local)
            {
                return Show(values.Known.Get(request.Key));
            }

            await store.RequireRootAsync(context).ConfigureAwait(false);
            return Show(await values.GetAsync(request.Key, context.CancellationToken).ConfigureAwait(false));
        });

    public override Task<Protocol.V1.GlobalValue> SpreadRelease(
        SpreadReleaseRequest request,
        ServerCallContext context
    ) =>
        TryAsync(async () =>
        {
            await store.RequireRootAsync(context).ConfigureAwait(false);
            var value = await SpreadAsync(request.Application, request.Environment, context, context.CancellationToken);
            return new Protocol.V1.GlobalValue { Version = value.Version };
        });

    /// <summary>Other clusters take part in these changes, so the request is recorded before it runs.</summary>
    private Task RecordAsync(
        string action,
        string target,
        ServerCallContext call,
        CancellationToken? cancellation = null
    ) =>
        auditLog.RecordChangeAsync(
            new AuditEvent(action, target) { Detail = "requested" }.By(call.Context()),
            cancellation ?? call.CancellationToken
        );

    /// <summary>
    /// This region, as the first change needs it. Without a name, the cluster must already be in a group of regions.
    /// </summary>
    private async Task<Region> HereAsync(ChangeRegionsRequest request, CancellationToken cancellation)
    {
        var named = request.Here is { } own ? Of(own) : new("", []);
        if (regions.Here is { } known)
        {
            return named.Name.Length == 0 || named.Name == known.Name
                ? known
                : throw Invalid(
                    $"This region has the name '{known.Name}' already. Leave out --here, or write the right name."
                );
        }

        if (request.Add is null)
        {
            throw Unknown(request.Remove);
        }

        if (named.Name.Length == 0)
        {
            throw Invalid("This region has no name yet. Name it: concord region add NAME URL --here NAME.");
        }

        if (named.Name == request.Add.Name)
        {
            throw Invalid($"This region and the other one cannot both be '{named.Name}'. Choose two names.");
        }

        if (named.Urls.Count == 0)
        {
            var servers = await members.ListAsync(cancellation).ConfigureAwait(false);
            named = named with { Urls = [.. servers.SelectMany(static one => one.ClientUrls)] };
        }

        Check(named);
        return named;
    }

    private static List<Region> With(IReadOnlyList<Region> present, Region region)
    {
        Check(region);
        if (
            present.FirstOrDefault(one => one.Name != region.Name && one.Urls.Intersect(region.Urls).Any()) is { } other
        )
        {
            throw Invalid($"Region '{other.Name}' has this address already. Write the address of '{region.Name}'.");
        }

        // If the name is that of a known region, the request changes its address or password.
        var next = present.Any(one => one.Name == region.Name)
            ? present.Select(one => one.Name == region.Name ? region with { Id = one.Id } : one).ToList()
            : [.. present, region];
        if (next.Count > RegionsMax)
        {
            throw Invalid(
                $"There are {RegionsMax} regions already, and that is the limit. Each change asks all of them."
            );
        }

        // The address localhost means a different server in each region.
        return next.FirstOrDefault(IsLocal) is { } local && !next.All(IsLocal)
            ? throw Invalid(
                $"Other machines cannot reach region '{local.Name}' at {local.Urls[0]}. Write an address "
                    + $"that all regions can use{(local.Name == region.Name ? "" : ": --here-url URL")}."
            )
            : next;
    }

    private static IReadOnlyList<Region> Without(IReadOnlyList<Region> present, string name) =>
        present.Any(one => one.Name == name) ? [.. present.Where(one => one.Name != name)] : throw Unknown(name);

    private static bool IsLocal(Region region) => region.Urls.Any(static url => new Uri(url).IsLoopback);

    private static void Check(Region region)
    {
        if (
            region.Name.Length is 0 or > NameCharactersMax
            || region.Name.Any(static c => char.IsControl(c) || c == '/')
        )
        {
            throw Invalid($"A region needs a name of 1 to {NameCharactersMax} characters without '/'.");
        }

        if (
            region.Urls.Count == 0
            || region.Urls.Any(static url =>
                !Uri.TryCreate(url, UriKind.Absolute, out var known) || known.Scheme is not ("http" or "https")
            )
        )
        {
            throw Invalid(
                $"Region '{region.Name}' needs the address of a server there, "
                    + $"such as https://{region.Name}.example:2379."
            );
        }
    }

    private static void Check(string key)
    {
        if (key.Length is 0 or > GlobalValues.KeyBytesMax || key.StartsWith('/') || key.EndsWith('/'))
        {
            throw Invalid(
                $"A shared value needs a name of 1 to {GlobalValues.KeyBytesMax} "
                    + $"characters without '/' at its beginning and end."
            );
        }
    }

    private static RpcException Unknown(string name) =>
        Invalid($"There is no region '{name}'. See 'concord region list'.");

    private static RpcException Invalid(string message) =>
        new(new(StatusCode.InvalidArgument, Problems.Shorten(message)));

    private static Region Of(RegionAddition region) => new(region.Name, [.. region.Urls], region.User, region.Password);

    private ListRegionsResponse List()
    {
        var (list, here) = (regions.List, regions.Here);
        var answer = new ListRegionsResponse();
        foreach (var region in list.Regions)
        {
            var (heard, problem) = keeper.Look(region.Name);
            var shown = new Protocol.V1.Region
            {
                Name = region.Name,
                IsHere = region.Id == here?.Id,
                HeardUnixMs = heard,
                Problem = problem,
            };
            shown.Urls.AddRange(region.Urls);
            answer.Regions.Add(shown);
        }

        return answer;
    }

    private Protocol.V1.GlobalValue Show(RegisterValue value) =>
        new()
        {
            Version = value.Version,
            Value = ByteString.CopyFrom(value.Data.Span),
            AgreedUnixMs = values.Known.AgreedUnixMs,
        };

    private static async Task<T> TryAsync<T>(Func<Task<T>> action)
    {
        try
        {
            return await action().ConfigureAwait(false);
        }
        catch (RegionRefusalException error)
        {
            throw new RpcException(new(StatusCode.FailedPrecondition, error.Message));
        }
        catch (Exception error) when (error is RegionException or RegionsChangedException)
        {
            throw new RpcException(new(StatusCode.Unavailable, error.Message));
        }
        catch (Exception error) when (ApiError.In(error) is { } known)
        {
            throw RpcErrors.Of(known);
        }
    }
}

/// <summary>Values and releases that several regions share.</summary>
public static class RegionsSlice
{
    public static IServiceCollection AddRegions(this IServiceCollection services)
    {
        services.AddSingleton<RegionDirectory>();
        services.AddSingleton<GlobalValues>();
        services.AddSingleton<SharedReleases>();
        services.AddSingleton<RegionKeeper>();
        services.AddHostedService(static provider => provider.GetRequiredService<RegionKeeper>());
        services.AddSingleton<RegionalRollouts>();
        services.AddHostedService<RegionalDriver>();
        services.AddSingleton<RegionsService>();
        return services;
    }

    public static void MapRegions(this LazyRoutes routes) => routes.AddService<RegionsService>("Regions");
}
