using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.WebConsole.Shared;

/// <summary>Asks before a form locks services out.</summary>
internal static class LockOuts
{
    public const string Field = "lock-out";

    public static bool AreIn(Impact? impact) => impact?.LockOuts.Any(static one => one.IsNew) is true;

    /// <param name="present">Gets the impact again, because the fleet may have changed while the page was open.</param>
    /// <exception cref="RpcException">There is a lock-out, and <see cref="LockOutField"/> is not ticked.</exception>
    public static async Task RequireConfirmedAsync(Visit visit, Func<Task<Impact?>> present)
    {
        if (visit.Form(Field) == "on" || await present() is not { } impact || !AreIn(impact))
        {
            return;
        }

        var line = impact.Lines.First(static one => one.Kind == "lock-out");
        var detail = new ErrorDetail
        {
            Message = line.Text,
            Field = Field,
            Remedy = $"{line.Remedy} To publish anyway, tick 'Lock these services out'.".TrimStart(),
        };
        throw new RpcException(
            new(StatusCode.FailedPrecondition, detail.Message),
            new Metadata { { ConcordHeaders.Error, detail.ToByteArray() } }
        );
    }
}
