using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Store;

namespace Concord.Configuration.Delivery;

/// <summary>
/// Brings a report to the stream that it is about. Behind a load balancer, that may be at any member. Reports that
/// arrive together share one question to the others and one pass over the subscribers. Thread-safe.
/// </summary>
public sealed class ReportRelay(ConfigHub hub, ICluster cluster)
{
    private const string QuestionPrefix = "reports:";

    /// <summary>A question has at most 64 KiB: a batch, and the report that exceeds it.</summary>
    private const int BatchBytes = 36 << 10;
    private const int ReportBytes = 24 << 10;

    /// <summary>A frozen member must not hold up the reports for the others.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();

    /// <summary>The limit of open requests bounds it, because a caller cannot cancel its wait.</summary>
    private readonly Queue<Queued> _queue = new();
    private bool _isSending;

    public static bool Answers(string question) => question.StartsWith(QuestionPrefix, StringComparison.Ordinal);

    /// <exception cref="ConfigException">No member has such a stream of this user.</exception>
    public async Task ReportAsync(ConfigStore caller, ViewKey view, string instance, InstanceReport report)
    {
        caller.State().Rights.RequireSomeView(view.Application, view.Environment);
        var relayed = new RelayedReport(caller.User, instance, NameOf(view), report);
        var queued = new Queued(JsonSerializer.Serialize(relayed, RelayJson.Default.RelayedReport));
        if (queued.Json.Length > ReportBytes)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.TooLarge,
                    $"The report of a stream has more than {ReportBytes} bytes.",
                    "usage",
                    "List fewer keys, or send the report with a poll."
                )
            );
        }

        lock (_lock)
        {
            _queue.Enqueue(queued);
            if (!_isSending)
            {
                _isSending = true;
                _ = Task.Run(SendAllAsync);
            }
        }

        var (isTaken, isCertain) = await queued.Outcome.Task;
        if (!isTaken)
        {
            var missing = $"'{ConfigNames.Shorten(instance)}' has no stream of {view.Application}/{view.Environment}";
            throw new ConfigException(
                isCertain
                    ? new ConfigError(
                        ConfigErrorCode.UnknownSubscriber,
                        $"{missing}.",
                        "instance",
                        "Report as the user of the stream, with its instance and names. A poll carries its report."
                    )
                    : new ConfigError(
                        ConfigErrorCode.NoLeader,
                        $"{missing} at the members that answer.",
                        "",
                        "Try again."
                    )
            );
        }
    }

    /// <summary>Gives reports to the streams here. The answer has a byte for each: 1 if it was taken.</summary>
    public ReadOnlyMemory<byte> Answer(string question)
    {
        var reports = JsonSerializer.Deserialize(
            question.AsSpan(QuestionPrefix.Length),
            RelayJson.Default.RelayedReportArray
        )!;
        var byInstance = reports.Index().ToLookup(static one => one.Item.Instance);
        var taken = new byte[reports.Length];
        foreach (var stream in hub.Find(null, null).Where(TakesReports))
        {
            foreach (var (index, relayed) in byInstance[stream.Instance.Id])
            {
                if (relayed.User == stream.User && relayed.View == NameOf(stream.Query.Key))
                {
                    hub.Keys.Take(stream, relayed.Report.Keys);
                    stream.Take(relayed.Report, stream.Report);
                    taken[index] = 1;
                }
            }
        }

        return taken;
    }

    private static bool TakesReports(ViewSubscription one) =>
        one is { Query.Instance: not null, Connection: not (PollConnection or { CarriesReports: true }) };

    private static string NameOf(ViewKey view) =>
        $"{view.Application}/{view.Environment}/{string.Join('+', view.Names)}";

    private async Task SendAllAsync()
    {
        while (TakeBatch() is [_, ..] batch)
        {
            try
            {
                await SendAsync(batch);
            }
            catch (Exception reason)
            {
                batch.ForEach(one => one.Outcome.TrySetException(reason));
            }
        }
    }

    /// <summary>The others are always asked, because a stream at this member may be a dead one.</summary>
    private async Task SendAsync(List<Queued> batch)
    {
        var question = $"{QuestionPrefix}[{string.Join(',', batch.Select(static one => one.Json))}]";
        List<ReadOnlyMemory<byte>> answers = [Answer(question)];
        using var timeLimit = new CancellationTokenSource(TimeLimit);
        var others = await cluster.AskOthersAsync(question, timeLimit.Token);
        answers.AddRange(others.Select(static one => one.Told.GetValueOrDefault()));

        var isCertain = answers.RemoveAll(answer => answer.Length != batch.Count) == 0;
        foreach (var (index, queued) in batch.Index())
        {
            queued.Outcome.SetResult((answers.Exists(answer => answer.Span[index] == 1), isCertain));
        }
    }

    private List<Queued> TakeBatch()
    {
        lock (_lock)
        {
            List<Queued> batch = [];
            for (var bytes = 0; bytes < BatchBytes && _queue.TryDequeue(out var next); bytes += next.Json.Length + 1)
            {
                batch.Add(next);
            }

            _isSending = batch.Count > 0;
            return batch;
        }
    }

    private sealed record Queued(string Json)
    {
        public TaskCompletionSource<(bool IsTaken, bool IsCertain)> Outcome { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}

internal sealed record RelayedReport(string User, string Instance, string View, InstanceReport Report);

[JsonSerializable(typeof(RelayedReport[]))]
internal sealed partial class RelayJson : JsonSerializerContext;
