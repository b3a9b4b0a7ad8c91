using System.Text;
using Concord.Api.Errors;
using Concord.Kernel;
using Concord.Migration.Serving;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Planning;
using Concord.Registry.Views;
using Concord.Store;

namespace Concord.Api.Compatible.Nacos;

/// <summary>One piece of Dubbo's metadata in one namespace.</summary>
internal sealed record DubboEntry(DubboName Name, NacosSpace Space)
{
    public const string Prefix = "/concord/dubbo/v1/";

    /// <summary>The entries of the same kind and application.</summary>
    public string Folder => Prefix + Escaped(Space.Name, $"{Name.Kind}".ToLowerInvariant(), Name.Application, "");

    public byte[] Key => Encoding.UTF8.GetBytes(Folder + Escaped(Name.Group, Name.DataId));

    private static string Escaped(params string[] parts) => string.Join('/', parts.Select(Uri.EscapeDataString));
}

/// <summary>
/// What Dubbo's programs write about themselves. It belongs to their registrations, so it has the rights of the
/// registry, and no drafts or releases.
/// </summary>
internal sealed class DubboMetadata(RegistryStore registry, IStore store)
{
    /// <summary>A method takes about a kilobyte.</summary>
    public const int ContentBytesMax = 1 << 20;

    /// <summary>Dubbo never removes the revision of a stopped process. Those in use stay beyond this number.</summary>
    public const int RevisionsKept = 16;

    /// <summary>Each consumer of the interface gets it. It holds some hundred names.</summary>
    private const int MappingBytesMax = 16 << 10;

    private const int EntriesMax = 100_000;
    private const long BytesMax = 128 << 20;

    /// <summary>The id in a refusal. Only a right for all instances of the application covers it.</summary>
    private const string AnyInstance = "*";

    private static readonly KeyRange All = Under(DubboEntry.Prefix);

    /// <returns>A null text if there is no such entry.</returns>
    public (long Revision, Answer? Text) Read(RequestContext request, DubboEntry entry)
    {
        var state = registry.For(request).State();
        var text = TextOf(state.Get(entry.Key));
        var (service, environment) = (ForeignIdentity.NameOf(entry.Name.Application), entry.Space.Environment);

        // A provider must read a mapping of other applications before it can add itself.
        var mayRead =
            entry.Name.Kind == DubboKind.Mapping
                ? state.Rights.MayUseSome()
                : state.Rights.MaySee(service, environment)
                    || state.Rights.MayRegister(service, AnyInstance, environment);
        return text is null || mayRead
            ? (state.Revision, text)
            : throw Refused(
                ErrorKind.PermissionDenied,
                "permission_denied",
                "Permission denied: Dubbo's metadata needs the right to see the instances of its application.",
                $"Ask for a role that may read /concord/registry/instances/{service}."
            );
    }

    /// <summary>Returns after a change, or if the history after the revision is compacted.</summary>
    public async Task WaitAsync(DubboEntry entry, long revision, CancellationToken end)
    {
        using var stream = store.Watches.OpenStream();
        stream.Create(new(KeyRange.Single(entry.Key), revision + 1));
        while (await stream.ReadAsync(end) is WatchNotice.Created)
        {
            // The next notice is the change.
        }

        await Task.Yield();
    }

    /// <param name="content">Null removes the entry.</param>
    /// <param name="casMd5">If it is given, an entry that exists must have it.</param>
    public async Task WriteAsync(RequestContext request, DubboEntry entry, string? content, string? casMd5)
    {
        var caller = registry.For(request);
        var value = content is null ? null : Encoded(entry.Name, content);
        for (var attempt = 0; attempt < RegistryLimits.WriteAttempts; attempt++)
        {
            var state = await caller.ReadAsync(request.Cancellation);
            if (
                Plan(state, entry, value, casMd5) is not { } plan
                || await caller.TryWriteAsync(plan, request.Cancellation) is not null
            )
            {
                return;
            }
        }

        throw Refused(ErrorKind.Conflict, "contention", "Others changed the data id meanwhile.", "Try again.");
    }

    private static byte[] Encoded(DubboName name, string content)
    {
        var max = name.Kind == DubboKind.Mapping ? MappingBytesMax : ContentBytesMax;
        return Encoding.UTF8.GetByteCount(content) > max
                ? throw AdapterErrors.Invalid($"The content has more than {max} bytes.", "content", "Shorten it.")
            : name.Accepts(content) ? Encoding.UTF8.GetBytes(content)
            : throw AdapterErrors.ReadOnly();
    }

    /// <returns>Null if a mapping has these applications already.</returns>
    private static RegistryPlan? Plan(RegistryState state, DubboEntry entry, byte[]? value, string? casMd5)
    {
        var (key, name) = (entry.Key, entry.Name);
        var present = state.Get(key);
        var before = TextOf(present);
        if (before is not null && !string.IsNullOrEmpty(casMd5) && casMd5 != before.Md5)
        {
            throw Refused(ErrorKind.WrongState, "conflict", "The content has another MD5 by now.", "Read it again.");
        }

        var applications =
            name.Kind == DubboKind.Mapping
                ? Changed(before?.Text ?? "", Encoding.UTF8.GetString(value ?? []))
                : [name.Application];
        if (applications.Count == 0)
        {
            return null;
        }

        RequiredRight[] required =
        [
            .. applications.SelectMany(one =>
                state.Rights.RequireRegister(ForeignIdentity.NameOf(one), AnyInstance, entry.Space.Environment)
            ),
        ];
        var growth = (value?.Length ?? 0) - (present?.ValueSpan.Length ?? 0);
        if (growth > 0 && !HasSpace(state.Store, growth))
        {
            throw Refused(
                ErrorKind.LimitReached,
                "too_many",
                $"Dubbo's metadata has reached {EntriesMax} entries or {BytesMax >> 20} MiB.",
                $"Delete that of former applications below {DubboEntry.Prefix} with 'concord kv del'."
            );
        }

        Operation[] writes = value is null
            ? [new DeleteOperation(KeyRange.Single(key))]
            : [new PutOperation(key, value), .. name.Kind == DubboKind.Revision ? Pruning(state, entry) : []];
        return RegistryPlan.Of([RegistryPlan.At(key, present?.ModRevision ?? 0)], writes, required);
    }

    /// <summary>A program may add and remove only applications that it may register.</summary>
    private static HashSet<string> Changed(string before, string after)
    {
        var changed = DubboName.ApplicationsOf(before).ToHashSet();
        changed.SymmetricExceptWith(DubboName.ApplicationsOf(after));
        return changed;
    }

    private static bool HasSpace(KeySpaceView view, long growth)
    {
        view.Range(new(All) { CountOnly = true }, out var all);
        return all!.Count < EntriesMax
            && (view.SizeBytes + growth <= BytesMax || view.HasAtMost(All, EntriesMax, BytesMax - growth));
    }

    private static IEnumerable<Operation> Pruning(RegistryState state, DubboEntry entry)
    {
        // With a group, the name of its service has a suffix.
        var kept = state
            .InstancesFrom(ForeignIdentity.NameOf(entry.Name.Application))
            .Select(static one => one.AsSent()?.Metadata?.GetValueOrDefault("dubbo.metadata.revision"))
            .Append(entry.Name.Group)
            .ToHashSet();
        state.Store.Range(new(Under(entry.Folder)), out var revisions);
        return revisions!
            .Items.OrderByDescending(static one => one.ModRevision)
            .Skip(RevisionsKept - 1)
            .Where(one => !kept.Contains(Encoding.UTF8.GetString(one.KeySpan[entry.Folder.Length..]).Split('/')[0]))
            .Take(RevisionsKept)
            .Select(static one => new DeleteOperation(KeyRange.Single(one.Key)));
    }

    private static KeyRange Under(string prefix) => KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix));

    private static Answer? TextOf(KeyVersion? item) =>
        item is null ? null : new(Encoding.UTF8.GetString(item.ValueSpan));

    private static AdapterException Refused(ErrorKind kind, string word, string message, string remedy) =>
        new(new ApiError(kind, word, message, remedy));
}
