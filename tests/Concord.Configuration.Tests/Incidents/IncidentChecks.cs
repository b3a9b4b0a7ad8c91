using System.Text;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Reviews;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Tests.Configs;

namespace Concord.Tests.Incidents;

/// <summary>Faults in how the model uses the product. They prove that the checks can fail.</summary>
public enum IncidentBug
{
    None,
    EveryRollbackIsExempt,
    PublishTakesHeldKeys,
    RevertRollsBack,
    SecretIsNotMarked,
    HistoryLacksInherited,
    ImpactLacksInstances,
    UnshareLacksInstances,
    ShareIsAGrant,
    OthersRideAlong,
    LockOutNeedsNoWord,
    RollbackRevives,
}

internal sealed class IncidentViolationException(string message) : Exception(message);

/// <summary>What a step has asked for, and what it was told.</summary>
internal sealed class StepFacts
{
    public bool IsEmergency { get; set; }

    public bool IsUndo { get; set; }

    public bool IsPrune { get; set; }

    /// <summary>An edited key that may have only held changes: the edit removes it, or changes a held value.</summary>
    public string? HeldKey { get; set; }

    public bool NamesHeldKey { get; set; }

    public bool IsExemptFlagOff { get; set; }

    public bool MustTurnOff { get; set; }

    public bool MustNotRelease { get; set; }

    public List<string> Confirmed { get; } = [];

    public Restored Keeps { get; set; }

    public Restored Restores { get; set; }

    public (long Release, string[] Keys)? Revert { get; set; }

    public Rollout? Ended { get; set; }

    public ConfigError? Refusal { get; set; }

    /// <summary>The user who has lost a grant.</summary>
    public string? Revoked { get; set; }

    public List<LockOutWarning> Warnings { get; } = [];

    public List<string> Said { get; } = [];
}

/// <summary>
/// The rules of one step. They compare what services receive, and use none of the product's comparisons.
/// </summary>
internal sealed class IncidentChecks(
    ConfigCentre centre,
    IncidentLedger ledger,
    StepFacts step,
    IncidentBug bug,
    Func<string, Exception> violation
)
{
    public const string Secret = "hunter";

    private const string Prod = "shop/prod";

    private readonly Observed _before = ledger.Now;
    private readonly Observed _now = Observed.Of(centre, ledger.Now);

    /// <summary>The new values of the protected views that a review shows.</summary>
    public static IEnumerable<Fact> Shown(ReviewReport report) =>
        from views in report.Change!.Preview!.Groups
        from view in views.Views
        where view.Name.StartsWith($"{Prod}/application+flags", StringComparison.Ordinal)
        from change in views.Changes
        select new Fact(view.Name.Replace("/application+flags", "", StringComparison.Ordinal), change.Key, change.New);

    /// <returns>The ledger after the step.</returns>
    public async Task<IncidentLedger> RunAsync()
    {
        var changed = _now.Stable.Since(_before.Stable);
        var release = step.Ended is { State: RolloutState.Completed, CompletedBy: 0 }
            ? step.Ended.Release
            : _now.Release;
        var next = ledger with
        {
            Now = _now,
            Previous = changed.Exists(IsProtected) ? _before.Stable : ledger.Previous,
            Origins = ledger.Origins.SetItems(
                changed.Select(one => KeyValuePair.Create((one.Where, one.Key), release))
            ),
            Releases = _now.Documents.IsSameAs(_before.Documents)
                ? ledger.Releases
                : ledger.Releases.SetItem(release, (_before.Documents, _now.Documents)),
        };
        CheckClearance(changed);
        CheckRollouts(changed);
        CheckUndo(changed);
        CheckSecrets();
        await CheckHistoryAsync(next);
        return next;
    }

    private static bool IsProtected(Fact fact) => fact.Where.StartsWith(Prod, StringComparison.Ordinal);

    private static bool IsSecret(string? value) => value?.StartsWith(Secret, StringComparison.Ordinal) is true;

    private void CheckClearance(List<Fact> changed)
    {
        var staged = _now.Canary.Since(_before.Canary).FindAll(one => _now.Stable[one] != one.Value);
        var fresh = (step.Ended is null ? changed.Concat(staged) : []).ToList();

        // Going back may keep secrets and flags, and with them the secrets of lower layers.
        var isPrevious =
            step.IsUndo
            && _now.Stable.In(Prod)
                .Since(ledger.Previous.In(Prod))
                .TrueForAll(static one => one.Key == "password" || one.Key.StartsWith("pay:", StringComparison.Ordinal))
            && !changed.Exists(one =>
                IsProtected(one) && one is { Key: "pay:enabled", Value: "true" } && ledger.Previous[one] != "true"
            );
        var unapproved = fresh.FindAll(one =>
            IsProtected(one)
            && !(step.IsExemptFlagOff && one is { Key: "pay:enabled", Value: "false" })
            && !ledger.Approved.Values.Any(seen => seen.Exists(shown => IsShown(one, shown)))
        );
        Check(
            step.IsEmergency || isPrevious || unapproved.Count == 0,
            $"a protected view has unapproved values: {string.Join(", ", unapproved)}"
        );

        // The name of a key means its held changes if it has no other. An undo may bring back what was published so.
        var held = fresh.FindAll(one =>
            ledger.IsHeld(one.Value)
            && !(step.NamesHeldKey && one.Key == step.HeldKey)
            && !(step.IsUndo && ledger.Previous[one] == one.Value)
        );
        Check(held.Count == 0, $"a held change rides along: {string.Join(", ", held)}");
        Check(!step.MustNotRelease || _now.Release == _before.Release, "a restored schedule is published");

        // A review lists no view for labels that no overlay asks for, and shows a mask for a secret.
        static bool IsShown(Fact fact, Fact shown) =>
            fact.Where.StartsWith(shown.Where, StringComparison.Ordinal)
            && fact.Key == shown.Key
            && (IsSecret(fact.Value) ? Protocol.V1.SecretMask.IsIn(shown.Value) : fact.Value == shown.Value);
    }

    private void CheckRollouts(List<Fact> changed)
    {
        if (step.Ended?.State == RolloutState.Completed)
        {
            Check(
                changed.TrueForAll(one => _before.Canary[one] == one.Value),
                "a completion delivers what no canary had"
            );
        }
        else if (step.Ended is null)
        {
            Check(changed.TrueForAll(one => _now.Canary[one] == one.Value), "a release misses the canaries");
        }

        Check(step.Ended?.State != RolloutState.Aborted || changed.Count == 0, "an abort changes the stable settings");
        Check(
            step.Ended is null || _now.Canary.Since(_before.Canary).TrueForAll(one => _now.Stable[one] == one.Value),
            "the end of a rollout leaves canaries apart"
        );
        var flag = new Fact(Prod, "pay:enabled", null);
        Check(!step.MustTurnOff || (_now.Stable[flag], _now.Canary[flag]) is ("false", "false"), "a flag stays on");
    }

    private void CheckUndo(List<Fact> changed)
    {
        Check(!step.IsUndo || step.Refusal?.Code != ConfigErrorCode.CannotEdit, "an undo cannot edit a document");
        if (!step.IsUndo || step.Refusal is not null)
        {
            return;
        }

        Check(
            step.Restores.HasFlag(Restored.Secrets) || !changed.Exists(one => IsSecret(_before.Stable[one])),
            "an undo takes a secret back without a word"
        );
        Check(
            step.Restores.HasFlag(Restored.Flags)
                || !changed.Exists(static one => one is { Key: "pay:enabled", Value: "true" }),
            "an undo switches a flag on without a word"
        );
        var named = step.Revert?.Keys ?? [];
        var takesSecrets = step.Confirmed.Contains("secrets") || named.Contains("password");
        var takesFlags = step.Confirmed.Contains("flags") || named.Contains("pay:enabled");
        Check(
            takesSecrets || !changed.Exists(one => IsSecret(_before.Stable[one]) && one.Value is not null),
            "an undo replaces a secret that nobody has named"
        );
        Check(
            takesFlags
                || !changed.Exists(one =>
                    one is { Key: "pay:enabled", Value: "true" } && _before.Stable[one] is not null
                ),
            "an undo switches on a flag that nobody has named"
        );
        var edited = _now.Documents.Since(_before.Documents);
        Check(
            !step.Keeps.HasFlag(Restored.Secrets) || edited.TrueForAll(static one => one.Key != "password"),
            "a rollback does not keep a secret"
        );
        if (step.Revert is (> 0 and var release, var keys))
        {
            var (old, written) = ledger.Releases[release];
            var expected = old.Since(written)
                .Where(one =>
                    (keys.Length == 0 || keys.Any(key => UnitOf(key) == UnitOf(one.Key)))
                    && _before.Documents[one] == written[one]
                    && (takesSecrets || one.Key != "password" || written[one] is null)
                );

            // An emptied group or list is a key of its own. The check above says which flags may go back.
            Check(
                edited.Where(IsValue).ToHashSet().SetEquals(expected.Where(IsValue)),
                $"a revert changes other keys than its own: {string.Join(", ", edited)}"
            );
        }

        bool IsValue(Fact fact) =>
            fact.Key != "db" && (takesFlags || !fact.Key.StartsWith("pay:", StringComparison.Ordinal));

        // A list is reverted as a whole.
        static string UnitOf(string key) => key.StartsWith("imports:", StringComparison.Ordinal) ? "imports" : key;
    }

    private void CheckSecrets()
    {
        var secret = Encoding.UTF8.GetBytes(Secret);
        var stored = centre.Store.State().Items(KeyRange.Prefix("/"u8.ToArray()));
        Check(
            !stored.Any(one => one.ValueSpan.IndexOf(secret) >= 0)
                && !step
                    .Said.Append($"{step.Refusal?.Message}")
                    .Any(static one => one.Contains(Secret, StringComparison.Ordinal)),
            "a secret is in clear text"
        );
    }

    private async Task CheckHistoryAsync(IncidentLedger next)
    {
        var state = centre.Store.State();
        foreach (var environment in (string[])["prod", "dev"])
        {
            // Older entries were checked before. Only a prune can change them.
            var origins = next
                .Origins.Where(one =>
                    one.Key.View.StartsWith($"shop/{environment}", StringComparison.Ordinal)
                    && (step.IsPrune || ledger.Origins.GetValueOrDefault(one.Key) != one.Value)
                )
                .Select(static one => one.Value)
                .Distinct()
                .Where(release =>
                    state
                        .Release(release)
                        ?.Record.Items.All(item => StoredTexts.Find(state, item.ConfigPath, release) is not null)
                        is true
                );
            foreach (var release in origins)
            {
                var (page, _) = await centre.History.ListAsync(
                    "shop",
                    environment,
                    1,
                    release + 1,
                    default,
                    bug != IncidentBug.HistoryLacksInherited
                );
                Check(
                    page is [var entry] && entry.Record.Number == release,
                    $"the history does not explain release {release} in {environment}"
                );
            }
        }
    }

    private void Check(bool holds, string what)
    {
        if (!holds)
        {
            throw violation(what);
        }
    }
}
