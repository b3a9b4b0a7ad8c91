using System.Text.Json.Serialization.Metadata;
using Concord.Cli.Output;

namespace Concord.Cli.Access;

internal static class AccessReport
{
    public static ExitCode Write(Invocation call, AccessJson status, string sentence) =>
        Write(call, status, OutputJson.Pretty.AccessJson, sentence);

    public static ExitCode Write(Invocation call, AccessChanged change, string sentence) =>
        Write(call, change, OutputJson.Pretty.AccessChanged, sentence);

    public static ExitCode Write(Invocation call, MachineChanged change, string sentence) =>
        Write(call, change, OutputJson.Pretty.MachineChanged, sentence);

    /// <param name="empty">The sentence in place of a table without rows.</param>
    public static ExitCode Write<T>(Invocation call, T json, JsonTypeInfo<T> type, TableView table, string empty)
    {
        if (call.WantsJson || table.Count == 0)
        {
            return Write(call, json, type, empty);
        }

        call.Screen.Table(table);
        return ExitCode.Ok;
    }

    public static ExitCode Write<T>(Invocation call, T json, JsonTypeInfo<T> type, string sentence)
    {
        if (call.WantsJson)
        {
            call.WriteJson(json, type);
        }
        else
        {
            call.Screen.Line(sentence);
        }

        return ExitCode.Ok;
    }
}
