using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Access;

internal sealed class UserDeleteCommand : CliCommand
{
    private readonly Argument<string> _user = new("USER") { Description = "The user" };

    public UserDeleteCommand()
        : base("delete", "Delete a user, end its sessions, and list its drafts, schedules and readable secrets.")
    {
        Add(_user);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord user delete ann"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var user = call.Get(_user);
        var (handover, problem) = await TryReadAsync(call, user, stop);
        await call.Client.Auth.UserDeleteAsync(new() { Name = user }, cancellationToken: stop);

        var deleted = UserDeleted.Of(user, handover);
        AccessReport.Write(call, deleted, OutputJson.Pretty.UserDeleted, $"The user {Visible.Of(user)} is deleted.");
        if (problem is not null)
        {
            call.ErrorScreen.Line(
                new Ink("warning: ", Palette.Warning),
                $"Its drafts, schedules and secrets could not be listed: {Visible.Of(problem)}"
            );
        }
        else if (!call.WantsJson)
        {
            WriteLists(call, deleted);
        }

        return ExitCode.Ok;
    }

    /// <summary>The rights are gone with the user, so this comes first. Its failure must not keep the user.</summary>
    private static async Task<(V1.Handover? Handover, string? Problem)> TryReadAsync(
        Invocation call,
        string user,
        CancellationToken stop
    )
    {
        try
        {
            var overview = new V1.Overview.OverviewClient(call.Client.Invoker);
            return (await overview.GetHandoverAsync(new() { User = user }, cancellationToken: stop), null);
        }
        catch (ConcordServerException error)
        {
            return (null, error.Message);
        }
    }

    private static void WriteLists(Invocation call, UserDeleted deleted)
    {
        var schedules = new TableView(new("REVIEW", Right: true), new("AT", KeepWidth: true), new("TARGETS"));
        foreach (var (review, time, targets) in deleted.Schedules!)
        {
            schedules.Row($"{review}", Moment.Local(time, call.Host.Time), string.Join(", ", targets));
        }

        WriteList("Its drafts stay until somebody publishes or discards them:", TableOf(deleted.Drafts!));
        WriteList("Its schedules will not be published. Schedule them again, or withdraw them:", schedules);
        WriteList("It could read these secrets. Rotate them:", TableOf(deleted.Secrets!));
        if (deleted.Secrets!.Count > 0)
        {
            call.Screen.Hint(
                $"What it has read:  concord audit list --action secret.reveal --actor {Visible.Of(deleted.User)}"
            );
        }

        void WriteList(string title, TableView table)
        {
            if (table.Count > 0)
            {
                call.Screen.Line("");
                call.Screen.Line(title);
                call.Screen.Table(table);
            }
        }
    }

    private static TableView TableOf(IEnumerable<UserDeleted.KeyList> lists)
    {
        var table = new TableView(new("CONFIGURATION", KeepWidth: true), new("KEYS"));
        foreach (var (configuration, keys) in lists)
        {
            table.Row(Visible.Of(configuration), Visible.Of(string.Join(", ", keys)));
        }

        return table;
    }
}

/// <summary>The JSON form of <c>concord user delete</c>. The lists are left out if they could not be read.</summary>
internal sealed record UserDeleted(
    string User,
    string Done,
    IReadOnlyList<UserDeleted.KeyList>? Drafts,
    IReadOnlyList<UserDeleted.Scheduled>? Schedules,
    IReadOnlyList<UserDeleted.KeyList>? Secrets
)
{
    public static UserDeleted Of(string user, V1.Handover? handover) =>
        new(
            user,
            "deleted",
            handover?.Drafts.Select(KeyList.Of).ToList(),
            handover?.Schedules.Select(Scheduled.Of).ToList(),
            handover?.Secrets.Select(KeyList.Of).ToList()
        );

    internal sealed record KeyList(string Configuration, IReadOnlyList<string> Keys)
    {
        public static KeyList Of(V1.Handover.Types.KeyList one) => new(one.Configuration, one.Keys);
    }

    internal sealed record Scheduled(long Review, DateTimeOffset Time, IReadOnlyList<string> Targets)
    {
        public static Scheduled Of(V1.Handover.Types.Schedule one) =>
            new(one.Review, DateTimeOffset.FromUnixTimeMilliseconds(one.TimeUnixMs), one.Targets);
    }
}
