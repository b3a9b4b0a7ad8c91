using Concord.Protocol.Etcd;
using Concord.WebConsole.Hosting;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Keys;

/// <param name="Prefix">The prefix of all keys of the page.</param>
/// <param name="Above">The levels that lead to it: the part that each adds, and its prefix.</param>
/// <param name="Readable">Null if the level may be read; else the prefixes that the visitor may read.</param>
/// <param name="Problem">Why the level cannot be shown.</param>
public sealed record KeysModel(
    string Prefix,
    IReadOnlyList<(string Name, string Prefix)> Above,
    string From,
    KeyLevel Level,
    IReadOnlyList<string>? Readable = null,
    PageProblem? Problem = null
);

/// <summary>The keys of the store as a tree, a level at a time.</summary>
internal static class KeysPage
{
    /// <summary>Each level has a link with its whole prefix, so thousands of them would fill the memory.</summary>
    private const int LevelsMax = 32;

    /// <summary>The server accepts no address with a longer prefix, so such a level gets no link.</summary>
    private const int LinkedBytesMax = 8 * 1024;

    public static void Map(PageRoutes pages) => pages.Get("keys", ShowAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var (prefix, from) = (Parse(visit.Query("prefix")), Parse(visit.Query("from")));
        var model = new KeysModel(KeyText.Of(prefix), Levels(prefix), visit.Query("from"), new([], ""));
        try
        {
            var level = await KeyLevel.ReadAsync(visit, prefix, from);
            await visit.ShowAsync<Keys>(model with { Level = level });
        }
        catch (RpcException e)
            when (e.StatusCode == StatusCode.PermissionDenied && prefix.IsEmpty && visit.Visitor.User is { } user)
        {
            // A user who may read only some keys gets links to those keys instead of an error.
            await visit.ShowAsync<Keys>(model with { Readable = await ReadableAsync(visit, user) });
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.PermissionDenied or StatusCode.OutOfRange)
        {
            // While somebody types a prefix, the field stays and the answer is below it.
            await visit.ShowAsync<Keys>(model with { Problem = PageProblem.Of(e) });
        }
    }

    /// <exception cref="RpcException">The address names no key.</exception>
    public static ByteString Parse(string text)
    {
        try
        {
            return KeyText.Parse(text);
        }
        catch (FormatException)
        {
            throw new RpcException(
                new(
                    StatusCode.InvalidArgument,
                    $"'{text}' does not name a key: write two hexadecimal digits for each byte after 'hex:'."
                )
            );
        }
    }

    /// <summary>A prefix, split at its slashes. The last level of a very deep or long one has all the rest.</summary>
    public static IReadOnlyList<(string Name, string Prefix)> Levels(ByteString prefix)
    {
        var levels = new List<(string, string)>();
        for (var begin = 0; begin < prefix.Length; )
        {
            var slash = prefix.Span[begin..].IndexOf((byte)'/');
            var end =
                slash < 0 || levels.Count == LevelsMax - 1 || begin + slash >= LinkedBytesMax
                    ? prefix.Length
                    : begin + slash + 1;
            levels.Add(
                (
                    KeyText.Of(ByteString.CopyFrom(prefix.Span[begin..end])),
                    KeyText.Of(ByteString.CopyFrom(prefix.Span[..end]))
                )
            );
            begin = end;
        }

        return levels;
    }

    private static async Task<IReadOnlyList<string>> ReadableAsync(Visit visit, string user)
    {
        var (auth, found) = (new Auth.AuthClient(visit.Api), new SortedSet<string>(StringComparer.Ordinal));
        foreach (var role in (await auth.UserGetAsync(new() { Name = user }, cancellationToken: visit.Aborted)).Roles)
        {
            var permissions = (await auth.RoleGetAsync(new() { Role = role }, cancellationToken: visit.Aborted)).Perm;
            found.UnionWith(
                permissions
                    .Where(static one => one.PermType != Permission.Types.Type.Write)
                    .Select(static one => KeyText.Of(one.Key))
            );
        }

        return [.. found];
    }
}
