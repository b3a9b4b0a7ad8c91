using System.Buffers.Binary;
using System.Security.Cryptography;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Storage;

/// <summary>
/// Stores old versions as reverse deltas, and restores them. The newest text of a configuration is always whole. A
/// "text" is an encoded <see cref="ReleaseContent.Written"/> here.
/// </summary>
internal static class StoredTexts
{
    /// <summary>One of this many texts stays whole, which limits the deltas that a read applies.</summary>
    private const int ChainLength = 64;

    /// <summary>The write that turns the previous text into a delta, in the release that stores the next one.</summary>
    public static PutOperation? PackPrevious(ConfigState state, ConfigPath path, long release, ConfigDocument next)
    {
        var recent = state.Newest(ConfigKeys.ContentsUpTo(path, release), ChainLength);
        var texts = recent.Where(static item => ReleaseContent.HoldsText(item.ValueSpan)).ToList();
        var endsChain =
            recent.Count == ChainLength && texts.Skip(1).All(static item => ReleaseContent.IsDelta(item.ValueSpan));
        if (endsChain || texts is not [var previous, ..] || ReleaseContent.IsDelta(previous.ValueSpan))
        {
            return null;
        }

        var changed = KeyHistory.ChangedKeys(path, ReleaseContent.Written.Read(previous.ValueSpan), next);
        return Pack(previous.ValueSpan, release, new ReleaseContent.Written(next).Encode(), changed) is { } delta
            ? new(previous.Key, delta)
            : null;
    }

    /// <summary>
    /// Null if the delta is larger than a quarter of either text. So the largest release still fits into one request.
    /// </summary>
    public static byte[]? Pack(
        ReadOnlySpan<byte> text,
        long baseRelease,
        ReadOnlySpan<byte> baseText,
        IReadOnlyList<string> changedKeys
    )
    {
        var instructions = ByteDelta.Create(baseText, text);
        var delta = new ReleaseContent.Delta(baseRelease, Checksum(text), changedKeys, instructions).Encode();
        return delta.Length <= Math.Min(text.Length, baseText.Length) / 4 ? delta : null;
    }

    /// <summary>The stored value of a version, with a delta turned into its text.</summary>
    /// <exception cref="ConfigException">The version was pruned.</exception>
    public static ReadOnlyMemory<byte> Unpack(ConfigState state, ConfigPath path, long release)
    {
        var (value, at) = (Value(state, path, release), release);
        var chain = new List<ReleaseContent.Delta>();
        while (ReleaseContent.Delta.Read(value.Span) is { } delta)
        {
            chain.Add(delta);
            at = delta.Base > at ? delta.Base : throw Damaged();
            value = Value(state, path, at);
        }

        for (var i = chain.Count - 1; i >= 0; i--)
        {
            value = ByteDelta.Apply(value.Span, chain[i].Instructions);
        }

        return chain.Count == 0 || chain[0].Checksum == Checksum(value.Span) ? value : throw Damaged();

        InvalidDataException Damaged() => new($"The stored content of {path} for release {release} is damaged.");
    }

    /// <exception cref="ConfigException">The version was pruned.</exception>
    public static ReadOnlyMemory<byte> Value(ConfigState state, ConfigPath path, long release)
    {
        if (Find(state, path, release) is { } item)
        {
            return item.Value;
        }

        if (
            state.Newest(ConfigKeys.ContentsUpTo(path, release), 1) is not [var gap]
            || !ReleaseContent.IsPruned(gap.ValueSpan)
        )
        {
            throw new InvalidOperationException($"The store holds no content of {path} for release {release}.");
        }

        throw new ConfigException(
            new ConfigError(
                ConfigErrorCode.ReleasePruned,
                $"The history of {(state.Rights.MayRead(path) ? path.Text : "a configuration")} was pruned, "
                    + "and no longer has its content for that release.",
                "release",
                "Choose a later release ('concord config history'). 'concord config pin' keeps a release."
            )
        );
    }

    /// <summary>The version that a release wrote. Null if there is none, or if it was pruned.</summary>
    public static KeyVersion? Find(ConfigState state, ConfigPath path, long release) =>
        state.Store.Get(ConfigKeys.Content(path, release).Span) is { } item && !ReleaseContent.IsPruned(item.ValueSpan)
            ? item
            : null;

    private static uint Checksum(ReadOnlySpan<byte> text) =>
        BinaryPrimitives.ReadUInt32LittleEndian(SHA256.HashData(text));
}
