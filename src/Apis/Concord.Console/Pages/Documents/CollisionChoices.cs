using System.Security.Cryptography;
using System.Text;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Documents;

/// <summary>
/// Which value the writer keeps where two people changed the same key. A choice applies only to the two values that
/// were shown. If a third person has changed the key since, the writer chooses again.
/// </summary>
internal static class CollisionChoices
{
    /// <summary>The prefix of the field that says which value is kept: <c>mine</c> or <c>theirs</c>.</summary>
    public const string Side = "side:";

    /// <summary>The prefix of the field that identifies the other person's value that was shown.</summary>
    public const string Shown = "shown:";

    public static string Mark(ErrorDetail.Types.Collision one) =>
        one.HasTheirs
            ? Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(one.Theirs)).AsSpan(0, 8))
            : "none";

    /// <summary>Puts the choices into the request, if the writer has seen every collision.</summary>
    public static async Task TakeAsync(Visit visit, PutDraftRequest request)
    {
        var chosen = visit
            .Http.Request.Form.Where(static field => field.Key.StartsWith(Side, StringComparison.Ordinal))
            .ToDictionary(static field => field.Key[Side.Length..], static field => field.Value.ToString());
        if (chosen.Count == 0)
        {
            return;
        }

        var attempt = request.Clone();
        attempt.DryRun = true;
        IReadOnlyList<ErrorDetail.Types.Collision> present;
        try
        {
            await visit.Configs.PutDraftAsync(attempt, cancellationToken: visit.Aborted);
            return;
        }
        catch (RpcException e) when (PageProblem.Of(e).Detail is { Collisions.Count: > 0 } detail)
        {
            present = detail.Collisions;
        }

        // A choice for one key of a group would also decide a key that the writer has not seen.
        if (present.Any(one => visit.Form(Shown + one.Key) != Mark(one)))
        {
            return;
        }

        foreach (var one in present)
        {
            (chosen.GetValueOrDefault(one.Key) == "theirs" ? request.Theirs : request.Mine).Add(one.Key);
        }
    }
}
