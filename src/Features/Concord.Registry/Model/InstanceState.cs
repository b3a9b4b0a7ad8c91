using Concord.Checks;
using Concord.Documents.Model;

namespace Concord.Registry.Model;

/// <summary>The state of an instance. The numbers are those of the proto.</summary>
public enum InstanceState
{
    Starting = 1,
    Passing = 2,
    Warning = 3,
    Critical = 4,

    /// <summary>The instance finishes its calls and accepts no new ones.</summary>
    Draining = 5,

    /// <summary>Taken out of service by an operator; never reported by the instance itself.</summary>
    Maintenance = 6,
}

public static class InstanceStates
{
    public const string Words = "starting, passing, warning, critical, draining, maintenance";

    public static string Word(this InstanceState state) =>
        state switch
        {
            InstanceState.Starting => "starting",
            InstanceState.Passing => "passing",
            InstanceState.Warning => "warning",
            InstanceState.Critical => "critical",
            InstanceState.Draining => "draining",
            InstanceState.Maintenance => "maintenance",
            _ => throw new System.Diagnostics.UnreachableException(),
        };

    public static bool IsHealthy(this InstanceState state) => state is InstanceState.Passing or InstanceState.Warning;

    /// <summary>
    /// Whether the instance counts for the healthy share of its service. Instances that are starting, draining or in
    /// maintenance are not expected to serve.
    /// </summary>
    public static bool CountsForPanic(this InstanceState state) => state.IsHealthy() || state == InstanceState.Critical;

    /// <summary>Converts the result of a health check. The numbers are the same.</summary>
    public static InstanceState Of(CheckState found) => (InstanceState)found;

    public static InstanceState From(int number, string field) =>
        Enum.IsDefined((InstanceState)number)
            ? (InstanceState)number
            : throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                $"{number} is not a state.",
                field,
                $"Use one of: {Words}."
            );

    public static InstanceState Parse(string word, string field) =>
        Enum.GetValues<InstanceState>().Cast<InstanceState?>().FirstOrDefault(state => state!.Value.Word() == word)
        ?? throw new RegistryException(
            RegistryErrorCode.InvalidRequest,
            $"'{ConfigNames.Shorten(word)}' is not a state.",
            field,
            $"Use one of: {Words}."
        );

    /// <summary>A state that an instance can report itself.</summary>
    public static InstanceState Said(InstanceState state, string field) =>
        state != InstanceState.Maintenance
            ? state
            : throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                "An instance cannot report maintenance as its state. Only an operator can set it.",
                field,
                "Use the call for maintenance ('concord service maintenance')."
            );
}
