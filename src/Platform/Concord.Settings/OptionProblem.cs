namespace Concord.Settings;

/// <summary>One error in the settings.</summary>
/// <param name="Where">The flag, variable or line with the error: <c>--data-dir</c>, <c>CONCORD_DATA_DIR</c>,
/// <c>file.yaml: data-dir</c>.</param>
/// <param name="What">What is wrong, and the remedy.</param>
public sealed record OptionProblem(string Where, string What)
{
    public override string ToString() => $"{Where}: {What}";
}
