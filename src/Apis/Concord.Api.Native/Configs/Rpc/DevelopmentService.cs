using System.Text;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Protocol.V1;
using Grpc.Core;
using LocalValues = Concord.Configuration.Delivery.LocalValues;
using PollForm = Concord.Protocol.V1.GetLocalViewRequest.Types.PollForm;

namespace Concord.Api.Native.Configs.Rpc;

internal sealed class DevelopmentService(ConfigAccess access) : Development.DevelopmentBase
{
    public override async Task<GetLocalViewResponse> GetLocalView(
        GetLocalViewRequest request,
        ServerCallContext context
    )
    {
        var given = request.Local ?? new();
        var local = new LocalValues(
            Requests.Document(given.File),
            given.Set,
            given.ValueTypes.ToDictionary(static one => one.Key, static one => Requests.Type(one.Value))
        );
        var (sources, view) = await access
            .Reader(context.GetHttpContext())
            .GetWithAsync(Requests.View(request.View, "view"), local, request.KnownSources, context.CancellationToken);
        return view is null ? new() { Sources = sources }
            : request.PollForm == PollForm.None ? new() { Sources = sources, Settings = Messages.Effective(view) }
            : new() { Sources = sources, PollAnswer = PollAnswer(view, request.PollForm == PollForm.Typed) };
    }

    private static string PollAnswer(ResolvedView view, bool isTyped)
    {
        var full = new WatchEvent.Full(view, view.Revision);
        var id = new ResumePoint(view.Revision, isTyped ? view.TypedVersion : view.Version);
        var members = WatchEventText.JsonOf(isTyped ? full.Typed : full.ServerSent)[1..];
        return $$"""{"id":"{{id}}",{{Encoding.UTF8.GetString(members.Span)}}""";
    }
}
