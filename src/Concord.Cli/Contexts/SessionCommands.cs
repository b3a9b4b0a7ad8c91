using Concord.Cli.Access;
using Concord.Cli.Output;

namespace Concord.Cli.Contexts;

internal sealed record SessionJson(
    string Id,
    string User,
    string Machine,
    string Address,
    DateTimeOffset Started,
    DateTimeOffset Expires
);

internal sealed record SessionListJson(IReadOnlyList<SessionJson> Sessions);

internal static class SessionCommands
{
    public static CommandGroup Create() =>
        new(
            "session",
            "The sessions of 'concord login' on all machines.",
            new PlainCommand(
                "concord session list",
                "List your sessions. Root sees those of all users.",
                [],
                static (call, _, stop) => ListAsync(call, stop)
            ),
            new PlainCommand(
                "concord session revoke 5f0c1e9a7b3d42c8a6e1f4b09d27c35e",
                "End a session, for example that of a lost laptop.",
                [("ID", "The session")],
                static async (call, names, stop) =>
                {
                    await call.Client.Identities.RevokeSessionAsync(new() { Id = names[0] }, cancellationToken: stop);
                    var change = new MachineChanged(names[0], "revoked");
                    return AccessReport.Write(call, change, $"The session {names[0]} is revoked.");
                }
            )
        );

    private static async Task<ExitCode> ListAsync(Invocation call, CancellationToken stop)
    {
        var found = await call.Client.Identities.ListSessionsAsync(new(), cancellationToken: stop);
        var sessions = found
            .Sessions.Select(static one => new SessionJson(
                one.Id,
                one.User,
                one.Machine,
                one.Address,
                DateTimeOffset.FromUnixTimeMilliseconds(one.StartedUnixMs),
                DateTimeOffset.FromUnixTimeMilliseconds(one.ExpiresUnixMs)
            ))
            .ToList();
        var table = new TableView(
            new("ID", KeepWidth: true),
            new("USER"),
            new("MACHINE"),
            new("ADDRESS"),
            new("EXPIRES")
        );
        foreach (var one in sessions)
        {
            table.Row(
                one.Id,
                Visible.Of(one.User),
                Visible.Of(one.Machine),
                one.Address,
                Moment.Local(one.Expires, call.Host.Time)
            );
        }

        return AccessReport.Write(
            call,
            new(sessions),
            OutputJson.Pretty.SessionListJson,
            table,
            "There are no sessions."
        );
    }
}
