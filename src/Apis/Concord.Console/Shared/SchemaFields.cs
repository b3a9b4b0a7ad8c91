using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Grpc.Core;
using Field = Concord.Protocol.V1.DescribeKeysResponse.Types.Field;

namespace Concord.WebConsole.Shared;

/// <summary>What the schema of the page's application says about keys.</summary>
internal static class SchemaFields
{
    /// <summary>Empty without a schema, and for a visitor who may write settings but not read them.</summary>
    /// <param name="keys">None for all declared keys.</param>
    public static async Task<IReadOnlyList<Field>> ReadAsync(Visit visit, params IEnumerable<string> keys)
    {
        try
        {
            var request = new DescribeKeysRequest { Application = visit.Route("app"), Keys = { keys } };
            return (await visit.Schemas.DescribeKeysAsync(request, cancellationToken: visit.Aborted)).Fields;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied)
        {
            return [];
        }
    }

    /// <summary>"integer; must be at most 10".</summary>
    public static string Summary(Field field) =>
        string.Join(
            "; ",
            field
                .Rules.Prepend(field.Choices.Count > 0 ? $"one of {string.Join(", ", field.Choices)}" : field.Type)
                .Where(static part => part.Length > 0)
        );

    /// <summary>The options of a select. None if the present value is something else, such as a reference.</summary>
    public static IReadOnlyList<string> Options(Field? field, string value)
    {
        IReadOnlyList<string> options = field is { Type: "boolean", Choices.Count: 0 }
            ? ["true", "false"]
            : [.. field?.Choices ?? []];
        return value.Length == 0 || options.Contains(value) ? options : [];
    }
}
