using System.Text.Json.Serialization;
using Concord.Cli.Config;
using Concord.Cli.Files;
using Concord.Client.Configs;

namespace Concord.Cli.AccessFiles;

/// <summary>When a change is written. Within a stage, the changes keep their order.</summary>
internal enum Stage
{
    /// <summary>Stricter policies bind the settings of the same apply, and services get their rights first.</summary>
    BeforeSettings,

    /// <summary>The share of an application that the settings create.</summary>
    AfterSettings,

    /// <summary>Removals and weaker policies wait until the settings are published and rolled out.</summary>
    AfterRelease,

    /// <summary>It may take away the caller's right to go on.</summary>
    Last,
}

/// <param name="Subject">Such as "role orders-app".</param>
/// <param name="Details">Lines as in the files. For a changed entry, they begin with + or -.</param>
internal sealed record AccessChange(ChangeKind Kind, string Subject, IReadOnlyList<string> Details)
{
    public string? Warning { get; init; }

    public bool Applied { get; set; }

    [JsonIgnore]
    public Stage Stage { get; init; }

    /// <summary>Connected instances depend on what it removes.</summary>
    [JsonIgnore]
    public bool LocksOut { get; init; }

    [JsonIgnore]
    public Func<CancellationToken, Task> WriteAsync { get; init; } = static _ => Task.CompletedTask;
}

/// <summary>The calls that make a cluster match the access files.</summary>
internal sealed class AccessPlan
{
    public List<AccessChange> Changes { get; } = [];

    /// <summary>What --prune-access would remove.</summary>
    public List<string> Unmanaged { get; } = [];

    /// <summary>The entries that the caller may not compare or change, with their places.</summary>
    public List<string> NotPermitted { get; } = [];

    /// <summary>Policies that get stricter in one way and weaker in another.</summary>
    [JsonIgnore]
    public List<string> MixedPolicies { get; } = [];

    /// <summary>Changes by hand that the files would overwrite. They are reported with those of the settings.</summary>
    [JsonIgnore]
    public List<ConfigurationDrift> Drift { get; } = [];

    /// <summary>Writes that record an entry that equals its file. See <see cref="AppliedAccess"/>.</summary>
    [JsonIgnore]
    public List<Func<CancellationToken, Task>> Matches { get; } = [];

    [JsonIgnore]
    public bool HasBegun { get; private set; }

    public void RequirePermitted()
    {
        if (NotPermitted is [var first, ..])
        {
            throw new CommandException(
                ExitCode.NotPermitted,
                $"You may not manage {NotPermitted.Count} of the entries in the access files. The first is {first}.",
                "Sign in as root, or leave the access files out with --only settings."
            );
        }
    }

    /// <exception cref="CommandException">A person does not want the lock-outs.</exception>
    public async Task ConfirmAsync(Invocation call, CancellationToken stop)
    {
        var warnings = Changes.Where(static one => one.LocksOut).Select(static one => one.Warning!).ToList();
        if (warnings.Count == 0 || !Question.CanAsk(call))
        {
            return;
        }

        PublishReport.Warn(call, warnings);
        if (!await Question.AskAsync(call, "Lock them out?", stop))
        {
            throw new CommandException(
                ExitCode.Conflict,
                "Nothing is applied.",
                "Keep the share in the files, or apply without --prune-access until nothing depends on it."
            );
        }
    }

    /// <summary>Writes what is left of the stages up to <paramref name="last"/>.</summary>
    public async Task WriteAsync(Invocation call, Stage last, CancellationToken stop)
    {
        HasBegun = true;
        var due = Changes.Where(one => !one.Applied && one.Stage <= last).OrderBy(static one => one.Stage).ToList();
        if (due.Count > 50 && !call.WantsJson)
        {
            call.ErrorScreen.Hint($"Writing {due.Count} access changes…");
        }

        foreach (var change in due)
        {
            await change.WriteAsync(stop);
            change.Applied = true;
        }
    }
}
