using System.CommandLine;
using Concord.Cli.Files;
using Concord.Configuration.Bulk;

namespace Concord.Cli.AccessFiles;

/// <summary>The options of plan and apply that concern access files.</summary>
internal sealed class AccessOptions
{
    private const string Settings = "settings";
    private const string Access = "access";

    private readonly Option<bool> _prune = new("--prune-access")
    {
        Description = "Remove the roles, rights, shares, trust rules and policies that the access files lack",
    };
    private readonly Option<string> _only = new Option<string>("--only")
    {
        Description = "Use only the configurations and schemas, or only the access files",
    }.AcceptOnlyFromAmong(Settings, Access);

    public void AddTo(Command command)
    {
        command.Add(_prune);
        command.Add(_only);
    }

    public ConfigDirectory Read(Invocation call, string root) =>
        new(root, withSettings: call.Get(_only) != Access, withAccess: call.Get(_only) != Settings);

    /// <summary>Null without access files. The command then makes no call about access.</summary>
    public async Task<AccessPlan?> PlanAsync(Invocation call, ConfigDirectory directory, CancellationToken stop)
    {
        if (directory.Access is not { } files)
        {
            return null;
        }

        var cluster = await ClusterAccess.ReadAsync(call.Client, stop);
        var applications = directory.Applications.Where(static one => one.Documents.Count > 0);
        return await new AccessPlanner(call, files, Manifest.Read(directory.Root), cluster, call.Get(_prune)).PlanAsync(
            [.. applications.Select(static one => one.Name)],
            stop
        );
    }
}
