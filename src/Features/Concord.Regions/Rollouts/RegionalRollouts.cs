using System.Text;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Rollouts;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Store;
using static Concord.Regions.Rollouts.RegionalRecords;

namespace Concord.Regions.Rollouts;

/// <summary>Starts, shows and aborts rollouts across regions.</summary>
public sealed class RegionalRollouts(RegionDirectory regions, IStore store)
{
    /// <summary>A region that was just added or upgraded needs a round of its driver to say that it is ready.</summary>
    private const int ReadyRounds = 5;

    /// <summary>Returns the policy that makes a rollout of this region continue in the others. Only for root.</summary>
    /// <exception cref="RegionException">A region does not answer, or cannot take part.</exception>
    public async Task<IChangePolicy> PrepareAsync(IReadOnlyList<string> names, CancellationToken cancellation)
    {
        var list = RegionDirectory.ListIn(await store.ReadAsync(cancellation));
        if (names.Count == 0 || names.Distinct().Count() < names.Count)
        {
            throw Invalid("The regions are missing, or one is repeated.", "Name each once, in their order.");
        }

        var parts = names
            .Select(name =>
                list.Regions.FirstOrDefault(one => one.Name == name)
                ?? throw Invalid($"There is no region '{ConfigNames.Shorten(name)}'.", "See 'concord region list'.")
            )
            .Select(static region => new RegionPart(region.Name, region.Id, RegionStage.Waiting))
            .ToList();
        if (parts[0].Id != regions.Here?.Id)
        {
            throw Invalid(
                $"A rollout begins in the region that has its drafts, and this is not {names[0]}.",
                $"Name this region first, or draft and start the change in {names[0]}."
            );
        }

        await Task.WhenAll(parts.Skip(1).Select(part => RequireReadyAsync(part, cancellation)));
        return new RegionalStartPolicy(Guid.CreateVersion7(store.Time.GetUtcNow()).ToString("N"), parts);
    }

    /// <summary>What a rollout of this region is a part of, or null. It does not check who may see it.</summary>
    public RegionalRollout? Find(ConfigStore caller, long release)
    {
        var view = store.View;
        var found = view.Raw(NumberKey(release)) is { } id ? view.Record(Encoding.UTF8.GetString(id)) : null;

        // Rights in this region say nothing about the settings of another.
        return found is null || caller.Rights(view).IsRoot
            ? found
            : found with
            {
                Parts = [.. found.Parts.Select(static part => part with { Detail = "" })],
            };
    }

    /// <summary>Controls a rollout that is completed here and goes on elsewhere.</summary>
    /// <returns>False if it is no such rollout.</returns>
    public async Task<bool> TryControlAsync(
        ConfigStore caller,
        long release,
        RolloutCommand command,
        string author,
        string reason,
        CancellationToken cancellation
    )
    {
        if (
            Find(caller, release) is not { } rollout
            || AdoptedRollouts.Find(caller.State(), release) is not { State: RolloutState.Completed } local
            || rollout is { HasEnded: true, AbortReason: null }
        )
        {
            return false;
        }

        caller.State().Rights.RequirePublish(local.ConfigPaths(), []);
        if (command != RolloutCommand.Abort)
        {
            throw Conflict(
                $"Rollout {release} is over in this region, and only an abort reaches the others.",
                $"Send the command to the region that runs it: see 'concord rollout status {release}'."
            );
        }

        if (rollout.AbortReason is not null)
        {
            return true;
        }

        var actor = caller.ActorOf(author);
        caller.Context?.ReleasePermit();
        await caller.RecordAsync(
            new("region.abort", $"rollout {release}") { Author = author, Reason = reason },
            cancellation
        );
        try
        {
            return await AbortAsync(
                rollout,
                $"Aborted by {actor.Author}{(reason.Length > 0 ? $": {reason}" : ".")}",
                cancellation
            );
        }
        catch (RegionException error)
        {
            throw Conflict(
                $"The first region has not confirmed the abort. {error.Message}",
                $"Try again. Meanwhile, 'concord config revert {release} -m REASON' takes the change back here."
            );
        }
    }

    internal static ConfigException Invalid(string message, string remedy) =>
        new(new(ConfigErrorCode.InvalidRequest, message, "regions", remedy));

    private static ConfigException Conflict(string message, string remedy) =>
        new(new(ConfigErrorCode.Conflict, message, "release", remedy));

    /// <summary>It changes the original, which alone orders an abort and the completion.</summary>
    /// <returns>False if the completion came first.</returns>
    private async Task<bool> AbortAsync(RegionalRollout copy, string reason, CancellationToken cancellation)
    {
        var (first, key) = (copy.Parts[0], States + copy.Id);
        while (true)
        {
            var stored = (await regions.RunAsync(first, new([], [key], []), cancellation)).Values[0];
            var original = Decode<RegionalRollout>(stored);
            if (original is not { HasEnded: false, AbortReason: null })
            {
                return original?.AbortReason is not null;
            }

            await regions.RunAsync(
                first,
                new([Same(key, stored)], [], [(key, Encode(RegionalRules.Abort(original, reason)))]),
                cancellation
            );
        }
    }

    private async Task RequireReadyAsync(RegionPart part, CancellationToken cancellation)
    {
        for (var round = 0; round < ReadyRounds; round++)
        {
            var found = (await regions.RunAsync(part, new([], [ManualKey], []), cancellation)).Values;
            if (found[0] is not null)
            {
                return;
            }

            await Task.Delay(RegionalDriver.Interval, store.Time, cancellation);
        }

        throw new RegionRefusalException(
            $"Region '{part.Name}' cannot take part until all its members run 0.5 or later, "
                + "without --defer-new-features. Upgrade it, or leave it out."
        );
    }
}
