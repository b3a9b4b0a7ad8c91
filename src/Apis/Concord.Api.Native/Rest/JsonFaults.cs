using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Concord.Api.Native.Rest;

/// <summary>Finds the member that the protobuf parser refuses, because its errors name no place.</summary>
internal sealed class JsonFaults(MessageDescriptor type, long charactersLeft)
{
    /// <summary>The search parses at most this many times the length of the body.</summary>
    private const long Effort = 8;

    /// <returns>A path such as <c>set.Rows</c>. Empty if no single member is at fault.</returns>
    public static string PlaceOf(string body, MessageDescriptor type)
    {
        try
        {
            return new JsonFaults(type, Effort * body.Length).Below(JsonElement.Parse(body), "", "").TrimStart('.');
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return "";
        }
    }

    /// <summary>The message that has the member at a place, or lacks it.</summary>
    public static MessageDescriptor OwnerOf(string place, MessageDescriptor type) =>
        place
            .Split('.')
            .SkipLast(1)
            .Select(static part => part.Split('[')[0])
            .Aggregate(type, static (outer, name) =>
                outer.Fields.InDeclarationOrder().FirstOrDefault(one => one.JsonName == name || one.Name == name)
                    is { FieldType: FieldType.Message, IsMap: false } field
                    ? field.MessageType
                    : outer
            );

    /// <summary>Parses each child alone, between the texts that put it at its place in the message.</summary>
    private string Below(JsonElement node, string before, string after)
    {
        if (node.ValueKind == JsonValueKind.Object && !IsRefused($"{before}{{}}{after}"))
        {
            foreach (var member in node.EnumerateObject().TakeWhile(_ => charactersLeft > 0))
            {
                var (start, end) = ($"{before}{{\"{JsonEncodedText.Encode(member.Name)}\":", $"}}{after}");
                if (IsRefused(start + member.Value.GetRawText() + end))
                {
                    return $".{member.Name}{Below(member.Value, start, end)}";
                }
            }
        }
        else if (node.ValueKind == JsonValueKind.Array && !IsRefused($"{before}[]{after}"))
        {
            foreach (var (index, item) in node.EnumerateArray().Index().TakeWhile(_ => charactersLeft > 0))
            {
                if (IsRefused($"{before}[{item.GetRawText()}]{after}"))
                {
                    return $"[{index}]{Below(item, $"{before}[", $"]{after}")}";
                }
            }
        }

        return "";
    }

    private bool IsRefused(string json)
    {
        charactersLeft -= json.Length;
        try
        {
            JsonParser.Default.Parse(json, type);
            return false;
        }
        catch (Exception e) when (e is InvalidJsonException or InvalidProtocolBufferException)
        {
            return true;
        }
    }
}
