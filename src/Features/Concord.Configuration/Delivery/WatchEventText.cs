using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Delivery;

/// <summary>
/// Events as server-sent events (WHATWG HTML, section 9.2): <c>view</c>, <c>delta</c> and <c>heartbeat</c>, each with
/// an id to resume from (<see cref="ResumePoint"/>) and one line of JSON; and <c>refusal</c>, which has no id and is
/// the last event. Only a poll gets the JSON of a question or a patch.
/// </summary>
public static class WatchEventText
{
    public static byte[] Encode(WatchEvent next) => Encode(next, isTyped: false);

    public static byte[] EncodeTyped(WatchEvent next) => Encode(next, isTyped: true);

    public static ReadOnlyMemory<byte> JsonOf(ReadOnlyMemory<byte> encoded) =>
        encoded[encoded.Span.IndexOf((byte)'{')..^1];

    /// <summary>
    /// The event is measured first. Escapes can make it six times as large as its view, a growing buffer would take
    /// three times that, and the events of several views are made at the same time.
    /// </summary>
    private static byte[] Encode(WatchEvent next, bool isTyped)
    {
        if (next is WatchEvent.Heartbeat heartbeat)
        {
            return Heartbeat(heartbeat, "");
        }

        var measured = new Parts(null);
        Encode(next, isTyped, measured);
        var bytes = new byte[measured.Length];
        Encode(next, isTyped, new Parts(bytes));
        return bytes;
    }

    private static void Encode(WatchEvent next, bool isTyped, IBufferWriter<byte> buffer)
    {
        switch (next)
        {
            case WatchEvent.Full full when isTyped:
                Begin(buffer, "view", new(full.StoreRevision, full.View.TypedVersion));
                Write(buffer, json => TypedView(json, full.View));
                break;
            case WatchEvent.Full full:
                Begin(buffer, "view", new(full.StoreRevision, full.View.Version));
                Write(buffer, json => View(json, full.View));
                break;
            case WatchEvent.Delta delta:
                Begin(buffer, "delta", new(delta.StoreRevision, delta.View.Version));
                Write(buffer, json => Delta(json, delta));
                break;
            case WatchEvent.Patch patch:
                buffer.Write("event: patch\ndata: "u8);
                Write(buffer, json => Patch(json, patch));
                break;
            case WatchEvent.Question question:
                buffer.Write("event: question\ndata: "u8);
                Write(buffer, json => Question(json, question, isTyped));
                break;
            case WatchEvent.Refusal refusal:
                buffer.Write("event: refusal\ndata: "u8);
                Write(buffer, json => Refusal(json, refusal.Error));
                break;
            default:
                throw new System.Diagnostics.UnreachableException();
        }

        buffer.Write("\n\n"u8);
    }

    /// <param name="version">The version that the client has. It differs from connection to connection.</param>
    public static byte[] Heartbeat(WatchEvent.Heartbeat heartbeat, string version)
    {
        var buffer = new ArrayBufferWriter<byte>();
        Begin(buffer, "heartbeat", new(heartbeat.Revision, version));
        Write(buffer, json => json.WriteNumber("revision", heartbeat.Revision));
        buffer.Write("\n\n"u8);
        return buffer.WrittenSpan.ToArray();
    }

    private static void Begin(IBufferWriter<byte> buffer, string name, ResumePoint id) =>
        buffer.Write(Encoding.UTF8.GetBytes($"event: {name}\nid: {id}\ndata: "));

    private static void Write(IBufferWriter<byte> buffer, Action<Utf8JsonWriter> members)
    {
        using var json = new Utf8JsonWriter(
            buffer,
            new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }
        );
        json.WriteStartObject();
        members(json);
        json.WriteEndObject();
    }

    private static void Refusal(Utf8JsonWriter json, ConfigError error)
    {
        json.WriteString("code", error.Code.Word());
        json.WriteString("detail", error.Message);
        json.WriteString("remedy", error.Remedy);
    }

    private static void View(Utf8JsonWriter json, ResolvedView view)
    {
        Head(json, view, view.TextVersion);
        Settings(json, view);
    }

    private static void TypedView(Utf8JsonWriter json, ResolvedView view)
    {
        Head(json, view, view.TypedVersion);
        TypedSettings(json, view);
    }

    private static void Patch(Utf8JsonWriter json, WatchEvent.Patch patch)
    {
        Head(json, patch.View, patch.View.TypedVersion);
        json.WritePropertyName("patch");
        json.WriteRawValue(patch.Changes, skipInputValidation: true);
        TypedNotes(json, patch.View);
    }

    private static void Question(Utf8JsonWriter json, WatchEvent.Question question, bool isTyped)
    {
        json.WriteString("id", question.Id);
        if (isTyped)
        {
            TypedSettings(json, question.View);
        }
        else
        {
            Settings(json, question.View);
        }
    }

    private static void Settings(Utf8JsonWriter json, ResolvedView view)
    {
        json.WriteStartObject("settings");
        foreach (var setting in view.Settings)
        {
            json.WriteString(setting.Key, setting.Value);
        }

        json.WriteEndObject();
        Nulls(json, view.Settings);
        Secrets(json, view.Settings);
        Texts(json, "problems", view.ProblemTexts());
    }

    private static void TypedSettings(Utf8JsonWriter json, ResolvedView view)
    {
        json.WriteStartObject("settings");
        ViewRenderer.WriteMembers(json, view);
        json.WriteEndObject();
        TypedNotes(json, view);
    }

    private static void TypedNotes(Utf8JsonWriter json, ResolvedView view)
    {
        Spellings(json, view);
        Secrets(json, view.Settings);
        Texts(json, "problems", view.ProblemTexts());
    }

    /// <summary>
    /// In a format without types, <c>True</c> may be meant as a string. Clients that know the type of a field give it
    /// this text instead of the boolean.
    /// </summary>
    private static void Spellings(Utf8JsonWriter json, ResolvedView view)
    {
        var spelled = view
            .Settings.Where(one => view.TypeOf(one) == ScalarKind.Boolean && one.Value is not ("true" or "false"))
            .ToList();
        if (spelled.Count == 0)
        {
            return;
        }

        json.WriteStartObject("spellings");
        foreach (var setting in spelled)
        {
            json.WriteString(setting.Key, setting.Value);
        }

        json.WriteEndObject();
    }

    private static void Delta(Utf8JsonWriter json, WatchEvent.Delta delta)
    {
        json.WriteString("fromVersion", ResolvedView.TextOf(delta.FromVersion));
        Head(json, delta.View, delta.View.TextVersion);
        json.WriteStartObject("set");
        foreach (var setting in delta.Changes.Set)
        {
            json.WriteString(setting.Key, setting.Value);
        }

        json.WriteEndObject();
        Nulls(json, delta.Changes.Set);
        Secrets(json, delta.Changes.Set);
        Texts(json, "removed", delta.Changes.Removed);
        Texts(json, "problems", delta.View.ProblemTexts());
    }

    private static void Head(Utf8JsonWriter json, ResolvedView view, string version)
    {
        json.WriteString("version", version);
        json.WriteNumber("release", view.Release);
        json.WriteNumber("revision", view.Revision);
        if (view.IsStaged)
        {
            json.WriteBoolean("staged", true);
        }

        if (view.Retry > 0)
        {
            json.WriteNumber("retry", view.Retry);
        }
    }

    private static void Nulls(Utf8JsonWriter json, IEnumerable<ResolvedSetting> settings) =>
        Texts(json, "nulls", settings.Where(static setting => setting.IsNull).Select(static setting => setting.Key));

    /// <summary>Clients keep these settings off their disks.</summary>
    private static void Secrets(Utf8JsonWriter json, IEnumerable<ResolvedSetting> settings) =>
        Texts(json, "secrets", settings.Where(static one => one.Mask is not null).Select(static one => one.Key));

    private static void Texts(Utf8JsonWriter json, string name, IEnumerable<string> texts)
    {
        json.WriteStartArray(name);
        foreach (var text in texts)
        {
            json.WriteStringValue(text);
        }

        json.WriteEndArray();
    }

    /// <summary>Counts each written part, and copies it to the target if there is one.</summary>
    private sealed class Parts(byte[]? target) : IBufferWriter<byte>
    {
        private byte[] _part = new byte[256];

        public int Length { get; private set; }

        public void Advance(int count)
        {
            if (target is not null)
            {
                _part.AsSpan(0, count).CopyTo(target.AsSpan(Length));
            }

            Length += count;
        }

        public Memory<byte> GetMemory(int sizeHint = 0) =>
            sizeHint <= _part.Length ? _part : _part = new byte[sizeHint];

        public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;
    }
}
