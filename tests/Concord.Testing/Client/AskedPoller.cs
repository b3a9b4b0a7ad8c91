using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;

namespace Concord.Tests.Client;

/// <summary>
/// An instance that follows its settings by long polls, as the manual describes, and answers questions. Like one behind
/// a load balancer, it sends each poll to the next of its servers.
/// </summary>
internal sealed class AskedPoller(string scope, string name, params string[] urls) : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private HttpClient _http = null!;
    private Task _following = Task.CompletedTask;
    private JsonObject _report = [];
    private string _position = "0";
    private int _polls;

    /// <summary>Returns why it rejects settings, or null.</summary>
    public Func<JsonNode, string?> Validate { get; init; } = RejectsAboveNine;

    /// <summary>Runs between a question and its answer.</summary>
    public Func<Task> BeforeAnswer { get; set; } = static () => Task.CompletedTask;

    public bool CanTell { get; set; } = true;

    public string Parameters { get; init; } = "validator=1";

    /// <summary>Its password is its name.</summary>
    public string? User { get; init; }

    public string? UserAgent { get; init; }

    public HttpMessageHandler? Handler { get; init; }

    public ConcurrentQueue<JsonNode> Questions { get; } = new();

    /// <summary>The settings of the releases that it has got.</summary>
    public ConcurrentQueue<JsonNode> Received { get; } = new();

    public static string? RejectsAboveNine(JsonNode settings) =>
        settings["limit"]?.ToString().Length > 1 ? "The limit is too high." : null;

    /// <summary>Returns when a server has its first report.</summary>
    public async Task<AskedPoller> StartAsync()
    {
        _http = new(Handler ?? new SocketsHttpHandler());
        _http.DefaultRequestHeaders.Authorization = User is null
            ? null
            : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{User}:{User}")));
        _http.DefaultRequestHeaders.UserAgent.TryParseAdd(UserAgent);
        await PollAsync("0");
        await PollAsync("0");
        _following = FollowAsync();
        return this;
    }

    /// <summary>It takes questions, and never answers.</summary>
    public void Freeze() => BeforeAnswer = () => new TaskCompletionSource().Task.WaitAsync(_stop.Token);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _following;
        _http.Dispose();
        _stop.Dispose();
    }

    private async Task FollowAsync()
    {
        try
        {
            while (true)
            {
                await PollAsync("60s");
            }
        }
        catch (Exception e) when (e is OperationCanceledException or HttpRequestException)
        {
            // The test has ended it, its server or its right. What it has not received then fails the test.
        }
    }

    private async Task PollAsync(string wait)
    {
        var url = $"{urls[_polls++ % urls.Length]}/v1/apps/{scope}/effective/poll?values=typed&instance={name}";
        using var response = await _http.PostAsJsonAsync(
            $"{url}&{Parameters}&from={_position}&wait={wait}",
            _report,
            _stop.Token
        );
        var body = (await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>(_stop.Token))!;
        _position = (string)body["id"]!;
        _report.Remove("answer");
        if (body["settings"] is { } settings)
        {
            Received.Enqueue(settings);
            Report(new() { ["version"] = (string?)body["version"], ["release"] = (long?)body["release"] }, settings);
        }

        if (body["question"] is { } question)
        {
            Questions.Enqueue(question);
            await BeforeAnswer();
            var reason = Validate(question["settings"]!);
            _report["answer"] = new JsonObject
            {
                ["id"] = (string?)question["id"],
                ["accepted"] = CanTell ? reason is null : null,
                ["reason"] = reason,
            };
        }
    }

    private void Report(JsonObject release, JsonNode settings)
    {
        if (Validate(settings) is { } reason)
        {
            release["reason"] = reason;
            _report["rejected"] = release;
        }
        else
        {
            _report = new() { ["applied"] = release };
        }
    }
}
