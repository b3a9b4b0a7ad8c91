// Measures what usage tracking adds to the read of a setting: the provider's lookup with it and without it, in turns.
//   dotnet run -c Release bench/key-usage.cs
#:project ../src/Concord.Extensions/Concord.Extensions.csproj
#:property PublishAot=false
#:property RestorePackagesWithLockFile=false
#:property DisableTransitiveProjectReferences=false
using System.Diagnostics;
using Concord.Extensions.Following;
using Concord.Extensions.Usage;

const int Passes = 2_000;
var data = new FollowedData(
    null,
    Keys("Setting").ToDictionary(key => key, string? (_) => "value", StringComparer.OrdinalIgnoreCase)
);
var tracker = new KeyTracker();
Console.WriteLine("| Read | Untracked, ns | Tracked, ns | Ratio |\n|---|---:|---:|---:|");
Compare("during the start", Keys("Setting"));
tracker.EndPeriod();
Compare("later", Keys("Setting"));
Compare("of a key that is not set", Keys("Absent"));

static string[] Keys(string name) => [.. Enumerable.Range(0, 500).Select(i => $"Section{i / 20}:{name}{i % 20}")];

void Compare(string name, string[] keys)
{
    var rounds = Enumerable
        .Range(0, 51)
        .Select(round =>
            (
                Plain: Time(keys, key => data.Values.TryGetValue(key, out _)),
                Tracked: Time(keys, key => tracker.TryGet(data, key, out _))
            )
        )
        .ToList();
    var (plain, tracked) = (
        rounds.Select(one => one.Plain).Order().ElementAt(25),
        rounds.Select(one => one.Tracked).Order().ElementAt(25)
    );
    Console.WriteLine($"| {name} | {plain:F1} | {tracked:F1} | {tracked / plain:F2} |");
}

static double Time(string[] keys, Action<string> read)
{
    var start = Stopwatch.GetTimestamp();
    for (var pass = 0; pass < Passes; pass++)
    {
        Array.ForEach(keys, read);
    }

    return Stopwatch.GetElapsedTime(start).TotalNanoseconds / Passes / keys.Length;
}
