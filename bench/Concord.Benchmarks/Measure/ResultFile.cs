using System.Text.Json;
using System.Text.Json.Serialization;

namespace Concord.Benchmarks.Measure;

/// <summary>Reads and writes results as JSON, one object per line, so that one file can collect many runs.</summary>
internal static partial class ResultFile
{
    public static void Append(string path, Result result) =>
        File.AppendAllText(path, JsonSerializer.Serialize(result, Json.Default.Result) + "\n");

    /// <exception cref="FormatException">A line is not a result.</exception>
    public static IReadOnlyList<Result> Read(string path)
    {
        var results = new List<Result>();
        foreach (var line in File.ReadLines(path))
        {
            try
            {
                results.Add(JsonSerializer.Deserialize(line, Json.Default.Result)!);
            }
            catch (JsonException exception)
            {
                throw new FormatException(
                    $"{path}: line {results.Count + 1} is not a result: {exception.Message}",
                    exception
                );
            }
        }

        return results;
    }

    [JsonSourceGenerationOptions(
        JsonSerializerDefaults.Web,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
    )]
    [JsonSerializable(typeof(Result))]
    private sealed partial class Json : JsonSerializerContext;
}
