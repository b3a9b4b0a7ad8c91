using Concord.Configuration.Approvals;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Rollouts;
using Concord.Configuration.Storage;
using Concord.Configuration.Undo;
using Concord.Protocol.V1;
using Concord.Tests.Configs;
using RolloutPlan = Concord.Configuration.Model.RolloutPlan;
using RolloutState = Concord.Configuration.Model.RolloutState;

namespace Concord.Tests.Incidents;

/// <summary>What on-call does with a configuration centre.</summary>
internal static class Incident
{
    public const string Canary = "canary";

    extension(ConfigCentre centre)
    {
        /// <summary>Publishes the drafts as a rollout, and makes <see cref="Canary"/> its first step.</summary>
        public async Task<long> StartRolloutAsync(string target)
        {
            var request = new ReleaseRequest("ann", "") { Rollout = RolloutPlan.Named("canary") };
            var release = (await centre.Releases.PublishAsync([ConfigCentre.Target(target)], request, default))
                .Plan
                .Number;
            await centre.MoveAsync(release, RolloutState.Running);
            return release;
        }

        public Task MoveAsync(long release, RolloutState next) =>
            centre.Store.UpdateAsync(
                ConfigRollouts.Moving,
                state => Transition(state, release, next, centre.Time.GetUtcNow()),
                default
            );

        public Task<FlagOutcome> SwitchAsync(string target, string flag, bool isOn, string emergency = "") =>
            new FlagChanges(centre.Drafts, centre.Releases)
            {
                AbortRollout = (release, _) => centre.MoveAsync(release, RolloutState.Aborted),
            }.ApplyAsync(
                ConfigCentre.Path($"{target}/flags"),
                new ChangeFlagRequest
                {
                    Flag = new() { Name = flag, Enabled = isOn },
                    Fields = { "enabled" },
                    Create = isOn,
                    Author = "ann",
                    Emergency = emergency,
                },
                default
            );

        public Task<UndoOutcome> UndoAsync(UndoOrder order, params string[] confirmed) =>
            new ConfigUndo(centre.Releases).ApplyAsync(
                order,
                new("ann", "") { Confirmed = Confirmations.Of(confirmed) },
                default
            );

        public Task<UndoOutcome> UndoAsync(string target) =>
            centre.UndoAsync(new UndoOrder([ConfigCentre.Target(target)]));

        public Task<UndoOutcome> RevertAsync(long release, params string[] keys) =>
            centre.UndoAsync(new UndoOrder([]) { Revert = release, Keys = keys });

        public Task ProtectAsync(string pattern, bool allowsFlagOff = false) =>
            new ConfigPolicies(centre.Store).SetAsync(
                pattern,
                new(Approvals: 1, AllowsFlagOff: allowsFlagOff),
                default
            );

        /// <summary>The settings and flags that an instance gets, with the values of secrets.</summary>
        public SortedDictionary<string, string> Delivered(string target, string instance = "stable", string labels = "")
        {
            var (path, state) = (ConfigCentre.Path(target), centre.Store.State());
            var key = ConfigCentre.Key(path.Application, path.Environment, labels, "application", "flags");
            var view = ResolvedView
                .Of(state, new ViewSelection(state, new(key, new(instance, "", 0, ""))))
                .Revealed(state);
            return new(
                view.Settings.ToDictionary(static one => one.Key, static one => one.Value),
                StringComparer.Ordinal
            );
        }

        public string Line(string target, string instance = "stable") =>
            string.Join(
                ' ',
                centre
                    .Delivered(target, instance)
                    .Where(static one => !one.Key.EndsWith(":id", StringComparison.Ordinal))
                    .Select(static one => $"{one.Key}={one.Value}")
            );

        /// <summary>Numbers and sources, newest first.</summary>
        public async Task<string> HistoryAsync(string target, int limit = 0, long before = 0)
        {
            var path = ConfigCentre.Path(target);
            var (page, _) = await centre.History.ListAsync(
                path.Application,
                path.Environment,
                limit,
                before,
                default,
                withInherited: true
            );
            return string.Join(", ", page.Select(static one => $"{one.Record.Number} {one.Record.Source}".Trim()));
        }

        public async Task ImportAsync(string target, string imported)
        {
            await centre.PutAsync($"{target}/imports", Documents.Formats.ConfigFormat.Yaml, $"- {imported}\n");
            await centre.PublishAsync(target);
        }
    }

    public static Update<Rollout> Transition(ConfigState state, long release, RolloutState next, DateTimeOffset now) =>
        TransitionEncoder.Encode(
            state,
            new(
                state.Rollout(release)! with
                {
                    State = next,
                },
                next == RolloutState.Running ? default(CanarySet).With([CanarySet.KeyOf(release, Canary)]) : null
            ),
            TransitionEncoder.Controller,
            now
        );
}
