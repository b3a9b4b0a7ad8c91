using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Concord.Cli.OlderMembers;

/// <summary>The fields of the messages that a member knows.</summary>
internal sealed class KnownFields
{
    /// <summary>Commands set these by themselves, and a member that ignores them does nothing wrong.</summary>
    private static readonly HashSet<string> Optional =
    [
        // The member refuses more.
        "concord.v1.Target.or_older",
        // The member's --wait ends before the watch time.
        "concord.v1.WatchConfigRequest.Report.is_watched",
        // Commands only send "*", and the member replaces the lists of a policy anyway.
        "concord.v1.SetPolicyRequest.if_match",
        // The member records all secrets of the view as revealed.
        "concord.v1.GetEffectiveRequest.revealed_key",
        // The response has no preview.
        "concord.v1.PublishRequest.with_preview",
        "concord.v1.RollbackRequest.with_preview",
        // The member has no policies that an emergency would have to pass.
        "concord.v1.PublishRequest.emergency",
        "concord.v1.RollbackRequest.emergency",
    ];

    private readonly Dictionary<string, HashSet<int>> _numbersByMessage = [];

    public KnownFields(IEnumerable<FileDescriptorProto> files)
    {
        foreach (var file in files)
        {
            Add(file.Package, file.MessageType);
        }
    }

    /// <summary>The path of the first set field that the member would ignore. Null if there is none.</summary>
    public string? FindUnknown(IMessage message)
    {
        // A member that lacks a whole request also lacks its method, and says so itself.
        if (!_numbersByMessage.TryGetValue(message.Descriptor.FullName, out var numbers))
        {
            return null;
        }

        foreach (var field in message.Descriptor.Fields.InFieldNumberOrder())
        {
            if (!IsSet(message, field) || Optional.Contains(field.FullName))
            {
                continue;
            }

            if (!numbers.Contains(field.FieldNumber))
            {
                return field.Name;
            }

            var inner = MessagesIn(field.Accessor.GetValue(message)).Select(FindUnknown).OfType<string>();
            if (inner.FirstOrDefault() is { } path)
            {
                return $"{field.Name}.{path}";
            }
        }

        return null;
    }

    private static bool IsSet(IMessage message, FieldDescriptor field)
    {
        if (field.HasPresence)
        {
            return field.Accessor.HasValue(message);
        }

        return field.Accessor.GetValue(message) switch
        {
            IEnumerable textOrList => textOrList.Cast<object>().Any(),
            var number => Convert.ToDouble(number, null) != 0,
        };
    }

    private static IEnumerable<IMessage> MessagesIn(object value) =>
        value switch
        {
            IMessage one => [one],
            IDictionary map => map.Values.OfType<IMessage>(),
            IList list => list.OfType<IMessage>(),
            _ => [],
        };

    private void Add(string scope, IEnumerable<DescriptorProto> messages)
    {
        foreach (var message in messages)
        {
            var name = $"{scope}.{message.Name}";
            _numbersByMessage[name] = [.. message.Field.Select(static field => field.Number)];
            Add(name, message.NestedType);
        }
    }
}
