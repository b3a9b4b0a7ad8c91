using System.Text;
using Concord.Api.Errors;
using Concord.Api.Native.Configs;
using Concord.Api.Native.Rpc;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Connectors;
using Concord.Http;
using Concord.Kernel;
using Concord.Mirrors;
using Concord.Mvcc;
using Concord.Protocol.V1;
using Concord.Store;
using Grpc.Core;

namespace Concord.Api.Native.OtherStores;

/// <summary>Writes the records of mirrors and engines. The leader acts on them.</summary>
internal sealed class StoresService(IStore store, ConfigAccess access) : Stores.StoresBase
{
    public override async Task<StoreChange> AddMirror(Mirror request, ServerCallContext context)
    {
        var record = new MirrorRecord(
            request.Url,
            request.Application,
            request.Environment.Length > 0 ? request.Environment : "default",
            request.Key.Length > 0 ? request.Key : request.Application,
            request.HasSeparator ? request.Separator : MirrorStores.SeparatorOf(request.Url),
            request.Replace,
            request.Document.Length > 0 ? request.Document : null
        )
        {
            WithSecrets = request.WithSecrets,
        };
        var name = request.Name.Length > 0 ? request.Name : $"{record.Application}-{record.Environment}";

        // A mirror of an unknown application would never work.
        var source = ViewKey.From(record.Application, record.Environment, [], [], "application");
        await access
            .Reader(context.GetHttpContext())
            .GetAsync(new(source), SecretAccess.Mask, context.CancellationToken);
        Require(ErrorKind.Invalid, "invalid_request", () => MirrorRules.RequireValid(record));
        var audit = new AuditEvent("mirror.set", name)
        {
            Detail = $"{record.Application}/{record.Environment} to {MirrorStores.Show(record.Url)}",
        };
        while (true)
        {
            var view = await store.ReadAsync(context.CancellationToken);
            var present = StoredMirrors.Records(view).Select(static one => (one.Key, one.Value.Record));
            Require(ErrorKind.Conflict, "conflict", () => MirrorRules.RequireFree(name, record, present));
            var noneAdded = new Comparison(
                KeyRange.Prefix(Key(MirrorRecords.Prefix)),
                ComparisonTarget.ModRevision,
                ComparisonResult.Less
            )
            {
                Number = view.Revision + 1,
            };
            var put = new PutOperation(Key(MirrorRecords.Prefix + name), MirrorRecords.Encode(record));
            if (await TryWriteAsync(new([noneAdded], [put], []), audit, context) is { } added)
            {
                return added;
            }
        }
    }

    public override async Task<StoreChange> RemoveMirror(RemoveMirrorRequest request, ServerCallContext context)
    {
        var record = KeyRange.Single(Key(MirrorRecords.Prefix + request.Name));
        var removal = new TransactionOperation(
            [new(record, ComparisonTarget.ModRevision, ComparisonResult.Greater)],
            [
                new DeleteOperation(record),
                new DeleteOperation(KeyRange.Single(Key(MirrorRecords.StatePrefix + request.Name))),
            ],
            []
        );
        return await TryWriteAsync(removal, new("mirror.remove", request.Name), context)
            ?? throw Refused(
                ErrorKind.NotFound,
                "unknown_mirror",
                "name",
                $"There is no mirror '{request.Name}'.",
                "See 'concord mirror list'."
            );
    }

    public override async Task<ListMirrorsResponse> ListMirrors(ListMirrorsRequest request, ServerCallContext context)
    {
        var view = await store.ReadAsync(context.CancellationToken);
        var entries =
            from one in StoredMirrors.Records(view)
            let record = one.Value.Record
            let state = StoredMirrors.StateSince(view, one.Key, one.Value.Revision)
            select new ListMirrorsResponse.Types.Entry
            {
                Mirror = new()
                {
                    Name = one.Key,
                    Url = MirrorStores.Show(record.Url),
                    Application = record.Application,
                    Environment = record.Environment,
                    Key = record.Key,
                    Separator = record.Separator,
                    Replace = record.Replaces,
                    Document = record.Document ?? "",
                    WithSecrets = record.WithSecrets,
                },
                Revision = state?.Revision ?? 0,
                Error = state?.Error ?? "",
                Remedy = state?.Remedy ?? "",
                BehindSinceUnixMs = state?.BehindSinceUnixMs ?? 0,
            };
        return new() { Entries = { entries } };
    }

    public override async Task<StoreChange> MoveEngine(MoveEngineRequest request, ServerCallContext context)
    {
        var isHome = request.Target == EngineRecords.Servers;
        if (!isHome && MirrorStores.Problem(request.Target, "concord") is { } problem)
        {
            var message = $"The target is neither a store nor '{EngineRecords.Servers}'.";
            throw Refused(ErrorKind.Invalid, "invalid_request", "target", message, $"Correct it: {problem}.");
        }

        var move = EngineRecords.Encode(new EngineMove(isHome ? "" : request.Target, request.AcceptFailover));
        var audit = new AuditEvent("engine.move", isHome ? "the servers" : MirrorStores.Show(request.Target));
        return (
            await TryWriteAsync(new([], [new PutOperation(Key(EngineRecords.MoveKey), move)], []), audit, context)
        )!;
    }

    public override async Task<EngineStatus> GetEngine(GetEngineRequest request, ServerCallContext context)
    {
        var view = await store.ReadAsync(context.CancellationToken);
        var progress = EngineProgress.Of(
            view.Get(Key(EngineRecords.MoveKey)) is { } move ? EngineRecords.DecodeMove(move.ValueSpan) : null,
            view.Get(Key(EngineRecords.StateKey)) is { } state ? EngineRecords.DecodeState(state.ValueSpan) : null
        );
        return new()
        {
            Store = progress.Store ?? EngineRecords.Servers,
            MovesTo = progress.MovesTo is "" ? EngineRecords.Servers : progress.MovesTo ?? "",
            Error = progress.Error ?? "",
            Risks = { progress.Risks },
        };
    }

    private static byte[] Key(string text) => Encoding.UTF8.GetBytes(text);

    private static void Require(ErrorKind kind, string word, Action rule)
    {
        try
        {
            rule();
        }
        catch (MirrorException refused)
        {
            throw Refused(kind, word, "", refused.Message, refused.Remedy);
        }
    }

    private static RpcException Refused(ErrorKind kind, string word, string field, string message, string remedy) =>
        RpcErrors.Of(new ApiError(kind, word, message, remedy) { Field = field });

    /// <summary>Null if a comparison failed. The store checks the root role again when it applies the write.</summary>
    private async Task<StoreChange?> TryWriteAsync(TransactionOperation write, AuditEvent audit, ServerCallContext call)
    {
        var request = call.Context();
        var command = new WriteCommand(write)
        {
            Caller = request.Caller,
            Audit = audit.By(request) with { Options = new(IsRawWrite: true) },
        };
        var result = await store.ProposeAsync(command, call.CancellationToken);
        return !result.IsOk ? throw ConfigRights.Refused(result.Error)
            : result.Result is TransactionResult { Succeeded: true } ? new() { Revision = result.Revision }
            : null;
    }
}

/// <summary>Registers the API for mirrors and engines. Needs the configuration centre.</summary>
public static class StoresSlice
{
    public static void AddStores(this IServiceCollection services) =>
        services.AddHostedService<MirrorKeeper>().AddNative<StoresService>();

    public static void MapStores(this LazyRoutes routes) => routes.AddService<StoresService>("Stores");
}
