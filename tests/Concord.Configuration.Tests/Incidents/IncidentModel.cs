using Concord.Configuration.Approvals;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Retention;
using Concord.Configuration.Reviews;
using Concord.Configuration.Sharing;
using Concord.Configuration.Storage;
using Concord.Configuration.Undo;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Mvcc.Audit;
using Concord.Tests.Configs;
using Microsoft.Extensions.Logging.Abstractions;
using Harms = Concord.Protocol.V1.Harms;

namespace Concord.Tests.Incidents;

/// <summary>
/// Two developers, an approver and on-call work on one application with defaults, an import, an overlay and flags. Its
/// production needs an approval. <see cref="IncidentChecks"/> looks at what services receive after each step.
/// Grants and shares come and go: <see cref="IncidentFleet"/> checks who is locked out, and <see cref="IncidentReads"/>
/// what is revealed. Requests confirm some harms by chance. <see cref="IncidentAuthors"/> knows who has drafted what.
/// </summary>
internal sealed class IncidentModel(int seed, IncidentBug bug) : IAsyncDisposable
{
    private const int Steps = 40;

    private static readonly string[] Layers =
    [
        "common/default",
        "common/prod",
        "common/prod@zone=a",
        "common/dev",
        "shop/default",
        "shop/prod",
        "shop/prod",
        "shop/prod@zone=a",
        "shop/dev",
    ];
    private static readonly string[] Keys = ["a", "b", "db:host", "db:port"];

    private readonly Random _random = new(seed);
    private readonly List<string> _log = [];
    private readonly IncidentRights _rights = new();
    private readonly Dictionary<string, ConfigPath> _origins = [];
    private readonly Dictionary<(ConfigPath, string Key), string> _drafted = [];
    private ConfigCentre _centre = new();
    private IncidentLedger _ledger = null!;
    private IncidentFleet _fleet = null!;
    private IncidentReads _reads = null!;
    private (KeySpaceView Keys, IncidentLedger Ledger, string[] Shares)? _backup;
    private StepFacts _step = new();
    private int _values;

    /// <summary>The kinds of steps that were not refused.</summary>
    public List<string> Done { get; } = [];

    private bool AllowsFlagOff => seed % 2 == 0;

    private ChangePipeline Pipeline =>
        ChangePipeline.Default with
        {
            Census = bug == IncidentBug.ImpactLacksInstances ? null : _fleet.Instances.TakeCensusAsync,
            Policies =
            [
                .. ChangePipeline.Default.Policies.Where(one =>
                    !(bug == IncidentBug.EveryRollbackIsExempt && _step.IsUndo && one is ApprovalPolicy)
                ),
            ],
        };

    /// <exception cref="IncidentViolationException">A check has failed.</exception>
    public async Task RunAsync()
    {
        await StartAsync();
        (string Name, int Weight, Func<Task> Run)[] kinds =
        [
            ("edit", 8, async () => await EditAsync()),
            ("publish", 8, PublishAsync),
            ("import", 3, ImportAsync),
            ("share", 2, () => ShareAsync(isShared: true)),
            ("unshare", 2, () => ShareAsync(isShared: false)),
            ("grant", 3, GrantAsync),
            ("request", 5, RequestAsync),
            ("decide", 6, DecideAsync),
            ("tick", 2, TickAsync),
            ("end", 3, EndRolloutAsync),
            ("flag", 4, SwitchAsync),
            ("revert", 4, RevertAsync),
            ("rollback", 4, RollbackAsync),
            ("prune", 1, PruneAsync),
            ("restore", 2, BackUpOrRestoreAsync),
        ];
        var urn = kinds.SelectMany(static kind => Enumerable.Repeat(kind, kind.Weight)).ToArray();
        for (var step = 0; step < Steps; step++)
        {
            var (name, _, run) = Any(urn);
            _step = new();
            _log.Add(name);
            var rollouts = _centre.Store.State().ActiveRollouts().Count;
            try
            {
                await run();
                Done.Add(name);
            }
            catch (ConfigException refusal)
            {
                _step.Refusal = refusal.Error;
                Done.AddRange(refusal.Error.Confirm.Select(static word => $"{word} is refused"));
                Note($"refused: {refusal.Error.Message}");
            }

            _ledger = await new IncidentChecks(_centre, _ledger, _step, bug, Violation).RunAsync();
            if (await _fleet.FollowAsync(_step, _ledger.Now, rollouts))
            {
                Done.Add($"{name} locks out");
            }

            await _reads.ProbeAsync(_random, Releases, Note);
        }

        Done.AddRange(_reads.HasShared ? ["a shared value is read"] : []);
    }

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    private async Task StartAsync()
    {
        await PutFirstAsync("common/default", ConfigFormat.Yaml, "a: VALUE\ndb:\n  host: VALUE\n");
        await PutFirstAsync("common/prod", ConfigFormat.Toml, "b = \"VALUE\"\n");
        await PutFirstAsync("common/default/internal", ConfigFormat.Properties, "token=VALUE\n");
        await PutFirstAsync("mail/default", ConfigFormat.Properties, "smtp=VALUE\n");
        await _centre.PutAsync("shop/default/imports", ConfigFormat.Yaml, "- common\n");
        await _centre.PutAsync("shop/default", ConfigFormat.Yaml, "# defaults\nname: shop\n");
        await _centre.PutAsync("shop/default/flags", ConfigFormat.Json, """{"pay":{"id":"pay","enabled":true}}""");
        await _centre.PutAsync("shop/prod", ConfigFormat.Json, "{\n  \"size\": 1\n}\n");
        await _centre.PutAsync("shop/dev", "size=0\n");
        await _centre.PublishAsync(
            "common/default",
            "common/prod",
            "mail/default",
            "shop/default",
            "shop/prod",
            "shop/dev"
        );
        await _centre.ProtectAsync("shop/prod", AllowsFlagOff);
        var first = Observed.Of(_centre);
        _ledger = new(first, first.Stable);
        Connect();
        _log.Add("start");
        for (var grants = _random.Next(8); grants > 0; grants--)
        {
            await GrantAsync();
        }

        for (var shares = _random.Next(4); shares > 0; shares--)
        {
            await ShareAsync(isShared: true);
        }

        await _fleet.FollowAsync(new(), first, 0);
    }

    private void Connect()
    {
        _rights.Install(_centre);
        _reads = new(_centre, _rights, _origins, Violation);
        _fleet = new(_centre, _rights, _reads, Violation);
    }

    private async Task PutFirstAsync(string layer, ConfigFormat format, string content)
    {
        var value = $"first{++_values}";
        _origins.Add(value, ConfigCentre.Path(layer));
        await _centre.PutAsync(layer, format, content.Replace("VALUE", value, StringComparison.Ordinal));
    }

    /// <param name="user">Null is the server.</param>
    private ConfigStore Store(string? user) =>
        user is null ? _centre.Store : _centre.Store.For(IncidentRights.Request(_centre, user));

    private ConfigReleases Releases(string? user) =>
        new(Store(user), _centre.Time, NullLogger<ConfigReleases>.Instance) { Pipeline = Pipeline };

    private ConfigReviews Reviews(string? user) => new(Store(user), _centre.Time, Releases(user));

    private Task GrantAsync()
    {
        var user = Any([.. IncidentRights.Services.Keys]);
        var grant = Any(IncidentRights.Optional(user));
        _step.Revoked = _rights.Toggle(_centre, user, grant) ? null : user;
        Note($"{user} {(_step.Revoked is null ? "gets" : "loses")} {grant}");
        return Task.CompletedTask;
    }

    private async Task ShareAsync(bool isShared)
    {
        var with = Any(isShared || _rights.Shares.Count == 0 ? ["shop", "sh*", "shop-*"] : _rights.Shares.ToArray());
        var owner = Any(["ann", "bob"]);
        Note($"with {with} by {owner}");
        var effect = await new ConfigShares(Store(owner), _centre.Store, _fleet.Instances).SetAsync(
            new()
            {
                Application = "common",
                With = with,
                Shared = isShared,
            },
            default
        );
        _rights.Shares = [.. isShared ? _rights.Shares.Append(with) : _rights.Shares.Except([with])];
        _rights.Changes++;
        _step.Warnings.AddRange(bug == IncidentBug.UnshareLacksInstances ? [] : [LockOutWarning.Of(effect)]);
        if (bug == IncidentBug.ShareIsAGrant && _rights.IsShared)
        {
            _rights.Apply(_centre, "eve", new(Protocol.V1.ConfigurationRight.Read, "common", "dev"), isGranted: true);
        }
    }

    /// <summary>Each value is new, so it shows where it comes from.</summary>
    private async Task<(string Target, string Key, string Author)> EditAsync()
    {
        var (layer, author, kind) = (Any(Layers), Any(["ann", "bob"]), _random.Next(8));
        var (path, key) = (ConfigCentre.Path(layer), kind == 0 ? "password" : Any(Keys));
        var value = kind == 0 ? $"{IncidentChecks.Secret}{++_values}" : $"v{++_values}";
        _origins.Add(value, path);
        Note($"{layer} {key}={(kind == 1 ? "(removed)" : value)} by {author}");
        _step.HeldKey = kind == 1 || _ledger.IsHeld(_drafted.GetValueOrDefault((path, key))) ? key : null;
        _drafted[(path, key)] = value;
        await _centre.Drafts.EditAsync(
            path,
            kind == 1 ? [] : [new(key, value)],
            kind == 1 ? [key] : [],
            null,
            author,
            default,
            marks: kind == 0 && bug != IncidentBug.SecretIsNotMarked ? new([key], []) : null
        );
        _ledger = _ledger with { Authors = _ledger.Authors.Written(path, key, isRemoval: kind == 1, author) };
        return ($"{path.Application}/{path.Environment}", key, author);
    }

    private async Task ImportAsync()
    {
        var imports = Any(["[]", "[common]", "[common]", "[common, mail]"]);
        Note(imports);
        await _centre.PutAsync("shop/default/imports", ConfigFormat.Yaml, $"{imports}\n");
        if (_random.Next(3) > 0)
        {
            var request = Request("ann") with { Rollout = _random.Next(3) == 0 ? RolloutPlan.Named("canary") : null };
            await AfterReleaseAsync(
                await Releases(null).PublishAsync([ConfigCentre.Target("shop/default/imports")], request, default)
            );
        }
    }

    private async Task PublishAsync()
    {
        // Somebody may publish without having drafted anything.
        var (name, key, author) = await EditAsync();
        author = _random.Next(5) == 0 ? Any(["ann", "bob"]) : author;
        var (target, isRollout) = (ConfigCentre.Target(name), _random.Next(3) == 0);
        target = target with
        {
            Keys =
                bug == IncidentBug.PublishTakesHeldKeys ? DraftedKeys(target)
                : _random.Next(3) == 0 ? [key]
                : [],
        };
        _step.NamesHeldKey = target.Keys is [var only] && only == _step.HeldKey;
        var request = Request(author) with { Rollout = isRollout ? RolloutPlan.Named("canary") : null };
        var publisher = author == "bob" && target.Application == "common" ? author : null;
        Note($"keys [{string.Join(' ', target.Keys)}]{(isRollout ? " as a rollout" : "")}");
        var outcome = await Releases(publisher).PublishAsync([target], request, default);
        RequireOwn(IncidentAuthors.KeysOf(_centre.Store.State(), outcome.Plan.Number), author, target.Keys);
        await AfterReleaseAsync(outcome);
    }

    private void RequireOwn(List<(ConfigPath Path, string Key)> taken, string author, IReadOnlyList<string> named)
    {
        var foreign = taken.FindAll(one => !named.Contains(one.Key) && !_ledger.Authors.Has(one.Path, one.Key, author));
        if (foreign.Count > 0 && !_step.Confirmed.Contains(Harms.Others))
        {
            throw Violation($"{author} has neither written, named nor confirmed {string.Join(", ", foreign)}");
        }

        Done.AddRange(foreign.Count > 0 ? ["keys of others are confirmed"] : []);
    }

    private string[] DraftedKeys(ReleaseTarget target) =>
        [
            .. _centre
                .History.DiffAsync([target], 0, 0, default)
                .GetAwaiter()
                .GetResult()
                .Changes.Select(static one => one.Key)
                .Distinct(),
        ];

    private async Task RequestAsync()
    {
        var (name, _, author) = await EditAsync();
        var lastReview = ApprovalRecords.LastNumber(_centre.Store.State());
        ReviewAction request = new(author) { Confirmed = Confirm() };
        var report = await Reviews(null).RequestAsync([ConfigCentre.Target(name)], 0, request, default);
        var keys = (report.Change?.Changes ?? []).Select(static one => (one.Path, one.Key)).ToList();

        // A review that has the same change already is returned as it is.
        RequireOwn(report.Review.Number > lastReview ? keys : [], author, []);
        KeepConfirmations(report.Review.Number);
        var asked = NewValues(report);
        Note($"review {report.Review.Number}");
        _ledger = _ledger with
        {
            Held = _ledger.Held.SetItems(
                _ledger.Held.Select(one => KeyValuePair.Create(one.Key, one.Value.Except(asked).ToList()))
            ),
        };
    }

    private async Task DecideAsync()
    {
        var open = ApprovalRecords.Open(_centre.Store.State()).Select(static one => one.Number).ToArray();
        var number = open.Length > 0 ? Any(open) : 0;
        var seen = await Reviews("max").GetAsync(number, "max", default);
        var (choice, plan) = (_random.Next(6), seen.Change?.Mark ?? "");
        Note($"review {number}, choice {choice}");
        if (choice == 0)
        {
            await Reviews("max").ActAsync(number, "reject", new("max"), default);
            _ledger = _ledger with
            {
                Held = _ledger.Held.SetItem(number, NewValues(seen)),
                Approved = _ledger.Approved.Remove(number),
            };
            return;
        }

        await Reviews("max").ActAsync(number, "approve", new("max", Plan: plan), default);
        _ledger = _ledger with { Approved = _ledger.Approved.SetItem(number, [.. IncidentChecks.Shown(seen)]) };
        if (choice == 1)
        {
            await Reviews("ann")
                .ActAsync(
                    number,
                    "schedule",
                    new("ann", Plan: plan, At: _centre.Time.GetUtcNow().AddMinutes(1)) { Confirmed = Confirm() },
                    default
                );
            KeepConfirmations(number);
            _ledger = _ledger with
            {
                Held = _ledger.Held.SetItem(number, NewValues(seen)),
                Restored = _ledger.Restored.Remove(number),
            };
        }
        else if (choice > 2)
        {
            var outcome = await Reviews("ann")
                .PublishAsync(
                    number,
                    new("ann", Plan: plan, Strategy: choice == 3 ? "canary" : "") { Confirmed = Confirm() },
                    null,
                    default
                );
            UseConfirmations(number);

            // Naming a review names the keys that it has shown.
            var shown = seen.Change!.Changes.Select(static one => (one.Path, one.Key));
            if (
                IncidentAuthors.KeysOf(_centre.Store.State(), outcome.Plan.Number).Except(shown).ToList()
                is [_, ..] more
            )
            {
                throw Violation($"a review publishes keys that it has not shown: {string.Join(", ", more)}");
            }

            _ledger = _ledger with { Held = _ledger.Held.Remove(number) };
            await AfterReleaseAsync(outcome);
        }
    }

    /// <summary>
    /// Lets the time of the oldest schedule come. The others are cancelled, so that a step has one release.
    /// </summary>
    private async Task TickAsync()
    {
        var due = ApprovalRecords.Scheduled(_centre.Store.State()).Select(static one => one.Number).ToList();
        foreach (var number in due.Skip(1))
        {
            await Reviews("ann").ActAsync(number, "unschedule", new("ann"), default);
        }

        foreach (var number in due.Take(1))
        {
            // Nobody is there when it is published, but its review shows the present impact until then.
            UseConfirmations(number);
            Warned((await Reviews("max").GetAsync(number, "max", default)).Impact);
        }

        _centre.Time.Advance(TimeSpan.FromMinutes(1));
        using var scheduler = new ReviewScheduler(
            _centre.Bare,
            _centre.Store,
            static _ => false,
            _centre.Time,
            NullLogger<ConfigReleases>.Instance
        )
        {
            Pipeline = Pipeline,
        };
        await scheduler.PublishDueAsync(default);
        _step.MustNotRelease = due is [var first, ..] && _ledger.Restored.Contains(first);
        _ledger = _ledger with { Held = _ledger.Held.RemoveRange(due) };
    }

    private async Task EndRolloutAsync()
    {
        foreach (var rollout in _centre.Store.State().ActiveRollouts().Take(1))
        {
            var end = Any([RolloutState.Completed, RolloutState.Aborted]);
            Note($"rollout {rollout} is {end}");
            await _centre.MoveAsync(rollout, end);
            _step.Ended = _centre.Store.State().Rollout(rollout);
            Done.Add(_centre.Store.State().IsPassed(rollout) ? $"passed and {end}" : $"{end}");
        }
    }

    private async Task SwitchAsync()
    {
        var (target, isOn) = (Any(["shop/default", "shop/prod"]), _random.Next(2) == 0);
        var emergency = Request("ann").Emergency;
        Note($"{target} {(isOn ? "on" : "off")}");
        _step.IsExemptFlagOff = !isOn && AllowsFlagOff;
        _step.MustTurnOff =
            !isOn
            && (AllowsFlagOff || _step.IsEmergency)
            && target == "shop/prod"
            && _centre.Delivered(target).ContainsKey("pay:id");
        await _centre.SwitchAsync(target, "pay", isOn, emergency);
    }

    private Task RevertAsync()
    {
        var release = _ledger.Releases.IsEmpty ? 0 : Any([.. _ledger.Releases.Keys.TakeLast(4)]);
        var changed = release == 0 ? [] : _ledger.Releases[release].After.Since(_ledger.Releases[release].Before);
        string[] keys = changed.Count > 0 && _random.Next(3) == 0 ? [Any([.. changed]).Key] : [];
        _step.Revert = (release, keys);
        return UndoAsync(
            bug == IncidentBug.RevertRollsBack
                ? new([]) { ToRelease = release - 1 }
                : new([]) { Revert = release == 0 ? long.MaxValue : release, Keys = keys }
        );
    }

    private Task RollbackAsync() =>
        UndoAsync(
            new([ConfigCentre.Target(Any(Layers).Split('@')[0])])
            {
                ToRelease = _random.Next(2) == 0 ? 0 : _random.NextInt64(1, _ledger.Now.Release + 1),
                Keeps = _random.Next(3) == 0 ? (Restored)_random.Next(4) : Restored.None,
            }
        );

    private async Task UndoAsync(UndoOrder order)
    {
        _step.IsUndo = true;
        _step.Keeps = order.Keeps;
        Note(
            $"{string.Join(' ', order.Targets)} to {order.ToRelease}, "
                + $"revert {order.Revert} [{string.Join(' ', order.Keys)}], keeps {order.Keeps}"
        );
        var outcome = await new ConfigUndo(Releases(null)).ApplyAsync(order, Request("oncall"), default);
        _step.Restores = outcome.Restores;
        Done.AddRange(outcome.Release.Plan.Impact.KeptSecrets.Count > 0 ? ["a secret is kept"] : []);
        await AfterReleaseAsync(outcome.Release);
    }

    private async Task PruneAsync()
    {
        _step.IsPrune = true;
        await new HistoryPruner(_centre.Store, _fleet.Instances).PruneAsync(
            new() { Keep = _random.Next(1, 4) },
            default
        );
    }

    /// <summary>A restore gives a new server the keys of the backup, in the order in which they were written.</summary>
    private async Task BackUpOrRestoreAsync()
    {
        if (_backup is not var (keys, ledger, shares))
        {
            _backup = (_centre.Keys, _ledger, [.. _rights.Shares]);
            return;
        }

        var restored = new ConfigCentre { MasterKeys = _centre.MasterKeys };
        restored.Time.SetUtcNow(_centre.Time.GetUtcNow());
        foreach (
            var written in ConfigState
                .Read(keys, new(KeyRange.Prefix("/"u8.ToArray())))
                .Items.GroupBy(static one => one.ModRevision)
                .OrderBy(static one => one.Key)
        )
        {
            restored.Bare.Apply(
                new WriteCommand(
                    new TransactionOperation(
                        [],
                        [.. written.Select(static one => new PutOperation(one.Key, one.Value))],
                        []
                    )
                )
            );
        }

        restored.Bare.Apply(
            new WriteCommand(new TransactionOperation([], [], [])) { Audit = new(AuditLog.RestoreAction, "cluster") }
        );
        await _centre.DisposeAsync();
        (_centre, _backup, _rights.Shares) = (restored, null, [.. shares]);
        Connect();
        _ledger = ledger with
        {
            Restored = [.. ApprovalRecords.Scheduled(restored.Store.State()).Select(static one => one.Number)],
        };
        Note("restored");
    }

    private ReleaseRequest Request(string author)
    {
        _step.IsEmergency = _random.Next(2) == 0;
        Note(_step.IsEmergency ? "emergency" : "");
        return new(author, "") { Emergency = _step.IsEmergency ? "It cannot wait" : "", Confirmed = Confirm() };
    }

    private Confirmations Confirm()
    {
        _step.Confirmed.AddRange(
            Harms.All.Where(word => _random.Next(4) < (word is Harms.LockOut or Harms.Delete ? 3 : 1))
        );
        Note($"confirms [{string.Join(' ', _step.Confirmed)}]");
        return Confirmations.Of(
            bug switch
            {
                IncidentBug.OthersRideAlong => _step.Confirmed.Append(Harms.Others),
                IncidentBug.LockOutNeedsNoWord => _step.Confirmed.Append(Harms.LockOut),
                IncidentBug.RollbackRevives when _step.Revert is null => _step.Confirmed.Append(Harms.Secrets),
                _ => _step.Confirmed,
            }
        );
    }

    private void KeepConfirmations(long review) =>
        _ledger = _step.Confirmed.Contains(Harms.LockOut)
            ? _ledger with
            {
                ConfirmLockOuts = _ledger.ConfirmLockOuts.Add(review),
            }
            : _ledger;

    private void UseConfirmations(long review) =>
        _step.Confirmed.AddRange(_ledger.ConfirmLockOuts.Contains(review) ? [Harms.LockOut] : []);

    /// <summary>A warning alone allows no lock-out.</summary>
    private void Warned(ChangeImpact? impact) =>
        _step.Warnings.AddRange(_step.Confirmed.Contains(Harms.LockOut) ? LockOutWarning.Of(impact) : []);

    private async Task AfterReleaseAsync(ReleaseOutcome outcome)
    {
        Note($"release {outcome.Plan.Number}");
        Warned(outcome.Plan.Impact);
        _step.Said.AddRange(outcome.Warnings.Concat(outcome.Plan.Changes.Select(static one => $"{one.Old} {one.New}")));
        if (_centre.Store.State().Rollout(outcome.Plan.Number) is not null)
        {
            await _centre.MoveAsync(outcome.Plan.Number, RolloutState.Running);
        }
    }

    private static List<string> NewValues(ReviewReport report) =>
        [
            .. (report.Change?.Changes ?? [])
                .Select(static one => one.New)
                .OfType<string>()
                .Where(static one => one.StartsWith('v')),
        ];

    private T Any<T>(T[] choices) => choices[_random.Next(choices.Length)];

    private void Note(string text) => _log[^1] += $" {text}";

    private IncidentViolationException Violation(string what) =>
        new($"Seed {seed}: {what}.\n{string.Join('\n', _log)}");
}
