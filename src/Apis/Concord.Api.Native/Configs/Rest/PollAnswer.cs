using System.Buffers;
using System.Text;
using System.Text.Json;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Http.Calls;
using Concord.Http.Grpc;

namespace Concord.Api.Native.Configs.Rest;

/// <summary>Writes the answer to a poll. All pollers of a view share the bytes of its event.</summary>
internal static class PollAnswer
{
    public static void Begin(HttpResponse response)
    {
        response.Headers.CacheControl = "no-store";
        response.ContentType = "application/json; charset=utf-8";
    }

    /// <summary>It is not async, so that a slow client does not keep the view.</summary>
    /// <param name="patchable">See <see cref="PollRequest.Base"/>.</param>
    public static Task WriteAsync(HttpContext http, ConfigQuery query, Poll poll, PollResult result, string? patchable)
    {
        var view = result.Present.View;
        var id = new ResumePoint(view.Revision, query.VersionOf(view));
        if (id.Version != poll.Known.Version || poll.RetriesFor(view.Retry))
        {
            var next = query.IsTyped ? result.Present.TypedFrom(patchable) : result.Present;
            return WriteAsync(http, $$"""{"id":"{{id}}",""", MembersOf(next), default);
        }

        var unchanged = JsonSerializer.Serialize(
            new($"{id}", ResolvedView.TextOf(id.Version), view.Release, view.Revision, view.IsStaged ? true : null),
            RestJson.Default.PollBody
        );
        return result.Question is { } question
            ? WriteAsync(http, $$"""{{unchanged[..^1]}},"question":{""", MembersOf(question), "}"u8.ToArray())
            : WriteAsync(http, unchanged, default, default);

        ReadOnlyMemory<byte> MembersOf(WatchEvent next) =>
            WatchEventText.JsonOf(query.IsTyped ? next.Typed : next.ServerSent)[1..];
    }

    private static async Task WriteAsync(
        HttpContext http,
        string start,
        ReadOnlyMemory<byte> members,
        ReadOnlyMemory<byte> end
    )
    {
        var (call, output) = (http.Features.Get<RequestMemory>(), http.Response.BodyWriter);
        SharedMessage.Hold(members, call);
        if (!http.Response.HasStarted)
        {
            Begin(http.Response);
            http.Response.ContentLength = start.Length + members.Length + end.Length;
        }

        Encoding.UTF8.GetBytes(start, output);
        if (members.Length <= LeanCall.SmallBytes)
        {
            // The end of the request flushes it, together with the end of a chunked answer.
            output.Write(members.Span);
        }
        else
        {
            await SharedMessage.WriteAsync(output, members, call, http.RequestAborted);
        }

        output.Write(end.Span);
    }
}
