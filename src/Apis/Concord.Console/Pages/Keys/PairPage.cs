using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Concord.Protocol.Etcd;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Keys;

/// <param name="As">How the value is shown: text, json or hex.</param>
/// <param name="LeaseSeconds">The time left of its lease; 0 without one, or if it is not known.</param>
/// <param name="Earlier">The values before this one, as far as the store still has them.</param>
/// <param name="Typed">What the visitor had typed, after a refusal.</param>
public sealed record PairModel(
    string Key,
    KeyValue Pair,
    string As,
    long LeaseSeconds,
    IReadOnlyList<KeyValue> Earlier,
    string? Typed = null,
    PageProblem? Problem = null
)
{
    /// <summary>The page shows only the beginning of larger values, and they cannot be edited here.</summary>
    public const int BytesShown = 64 << 10;

    /// <summary>The revision that the writer had read, after a refusal that does not report a newer one.</summary>
    public long? Seen { get; init; }

    /// <summary>The levels of the key. The last one is the last part of its name.</summary>
    public IReadOnlyList<(string Name, string Prefix)> Levels => KeysPage.Levels(Pair.Key);

    /// <summary>Concord's own records have pages of their own, which keep them consistent.</summary>
    public bool IsConcords => Key.StartsWith("/concord/", StringComparison.Ordinal);

    /// <summary>A text field would change binary values, so only text can be edited.</summary>
    public bool IsEditable => !IsConcords && Pair.Value.Length <= BytesShown && PairPage.IsText(Pair.Value);
}

/// <summary>One key with its value.</summary>
internal static class PairPage
{
    private const string Place = "keys/key";

    private const int EarlierShown = 10;

    /// <summary>Indentation can make deeply nested JSON seventy times as long. It is then shown as it is.</summary>
    private const int IndentationMax = 8 * PairModel.BytesShown;

    private static readonly JsonSerializerOptions Indented = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static void Map(PageRoutes pages)
    {
        pages.Get(Place, static async visit => await visit.ShowAsync<Pair>(await ReadAsync(visit, visit.Query("key"))));
        pages.Post(Place, ActAsync);
    }

    /// <summary>Many binary values are also valid UTF-8. They are recognised by their control characters.</summary>
    public static bool IsText(ByteString value) => KeyText.Read(value) is { } text && LineEnds.Survive(text);

    /// <summary>The value in the form that was asked for, or as bytes if it has no such form.</summary>
    public static string Show(ByteString value, string form)
    {
        var part =
            value.Length <= PairModel.BytesShown ? value : ByteString.CopyFrom(value.Span[..PairModel.BytesShown]);
        var text =
            form == "hex" ? null
            : KeyText.Read(value) is null ? null
            : Encoding.UTF8.GetString(part.Span);
        if (text is null)
        {
            return string.Join(
                '\n',
                part.ToByteArray()
                    .Chunk(16)
                    .Select(
                        static (row, i) =>
                            FormattableString.Invariant($"{i * 16:x6}  ")
                            + string.Join(' ', row.Select(static one => one.ToString("x2", null))).PadRight(47)
                            + $"  {Plain(row)}"
                    )
            );
        }

        if (form != "json" || part.Length < value.Length)
        {
            return text;
        }

        try
        {
            using var document = JsonDocument.Parse(text);
            return Indentation(document.RootElement, 0) > IndentationMax
                ? text
                : JsonSerializer.Serialize(document.RootElement, Indented);
        }
        catch (JsonException)
        {
            return text;
        }
    }

    /// <summary>At most so many spaces are put before the lines of a value.</summary>
    private static int Indentation(JsonElement value, int spaces) =>
        value.ValueKind switch
        {
            JsonValueKind.Array => (2 * spaces)
                + value.EnumerateArray().Sum(one => Indentation(one, spaces + Indented.IndentSize)),
            JsonValueKind.Object => (2 * spaces)
                + value.EnumerateObject().Sum(one => Indentation(one.Value, spaces + Indented.IndentSize)),
            _ => spaces,
        };

    private static string Plain(byte[] row) =>
        string.Concat(row.Select(static one => one is >= 0x20 and < 0x7f ? (char)one : '.'));

    private static async Task<PairModel> ReadAsync(Visit visit, string key)
    {
        var keys = new KV.KVClient(visit.Api);
        var name = KeysPage.Parse(key);
        if (name.IsEmpty)
        {
            throw new RpcException(new(StatusCode.NotFound, "The address names no key."));
        }

        var pair = (
            await keys.RangeAsync(new() { Key = name, Serializable = visit.IsBehind }, cancellationToken: visit.Aborted)
        ).Kvs.FirstOrDefault() ?? throw new RpcException(new(StatusCode.NotFound, $"There is no key '{key}' now."));
        var lease =
            pair.Lease == 0 || visit.IsBehind
                ? 0
                : (
                    await new Lease.LeaseClient(visit.Api).LeaseTimeToLiveAsync(
                        new() { ID = pair.Lease },
                        cancellationToken: visit.Aborted
                    )
                ).TTL;
        var form =
            visit.Query("as") is "text" or "json" or "hex" ? visit.Query("as")
            : IsText(pair.Value) ? "text"
            : "hex";
        return new(KeyText.Of(name), pair, form, lease, await EarlierAsync(keys, pair, visit.Aborted));
    }

    private static async Task<IReadOnlyList<KeyValue>> EarlierAsync(
        KV.KVClient keys,
        KeyValue pair,
        CancellationToken cancellation
    )
    {
        var found = new List<KeyValue>();
        try
        {
            for (var at = pair; at.Version > 1 && found.Count < EarlierShown; at = found[^1])
            {
                found.Add(
                    (
                        await keys.RangeAsync(
                            new()
                            {
                                Key = pair.Key,
                                Revision = at.ModRevision - 1,
                                Serializable = true,
                            },
                            cancellationToken: cancellation
                        )
                    ).Kvs[0]
                );
            }
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.OutOfRange)
        {
            // Older values have been compacted.
        }

        return found;
    }

    private static async Task ActAsync(Visit visit)
    {
        var (key, text) = (visit.Form("key"), LineEnds.Take(visit, "value"));
        var name = KeysPage.Parse(key);
        var isDelete = visit.Form("do") == "delete";

        // The form that deletes has no value. After its refusal, the field must show the stored one.
        var typed = isDelete ? null : text;
        if (!long.TryParse(visit.Form("revision"), out var revision))
        {
            throw new RpcException(new(StatusCode.InvalidArgument, "The form does not name its value."));
        }

        if (isDelete && visit.Form("confirm") != key)
        {
            var unsure = new PageProblem(
                ProblemKind.Refused,
                "The key was not deleted.",
                "Type the whole key into the field beside the button: a deleted key cannot be brought back."
            );
            await visit.ShowAsync<Pair>(
                await ReadAsync(visit, key) with
                {
                    Typed = typed,
                    Problem = unsure,
                },
                unsure.Status
            );
            return;
        }

        var change = new TxnRequest
        {
            Compare =
            {
                new Compare
                {
                    Key = name,
                    Target = Compare.Types.CompareTarget.Mod,
                    Result = Compare.Types.CompareResult.Equal,
                    ModRevision = revision,
                },
            },
        };
        change.Success.Add(
            isDelete
                ? new RequestOp { RequestDeleteRange = new() { Key = name } }
                : new RequestOp
                {
                    RequestPut = new()
                    {
                        Key = name,
                        Value = ByteString.CopyFromUtf8(text),
                        IgnoreLease = true,
                    },
                }
        );
        try
        {
            if (!(await new KV.KVClient(visit.Api).TxnAsync(change, cancellationToken: visit.Aborted)).Succeeded)
            {
                var moved = new PageProblem(
                    ProblemKind.Refused,
                    "Somebody else has changed this key meanwhile.",
                    isDelete
                        ? "The key was not deleted. Check its new value, and delete it again if you still want to."
                        : "The new value is shown first, and your text is still in the field. "
                            + "To replace the new value, save again."
                );
                await visit.ShowAsync<Pair>(
                    await ReadAsync(visit, key) with
                    {
                        Typed = typed,
                        Problem = moved,
                    },
                    moved.Status
                );
                return;
            }
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
        {
            var problem = visit.ProblemOfWrite(e);
            await visit.ShowAsync<Pair>(
                await ReadAsync(visit, key) with
                {
                    Typed = typed,
                    Problem = problem,
                    Seen = isDelete ? null : revision,
                },
                problem.Status
            );
            return;
        }

        await visit.GoTo(
            isDelete
                ? Link.With("keys", ("prefix", KeysPage.Levels(name) is [.., var above, _] ? above.Prefix : ""))
                : Link.Pair(key)
        );
    }
}
