using Concord.Cli.Access;
using Concord.Client;
using Concord.Client.Approvals;
using Concord.Client.Configs;
using Concord.Configuration.Bulk;
using JwtTrustRule = Concord.Protocol.V1.JwtTrustRule;

namespace Concord.Cli.AccessFiles;

/// <summary>Compares the access files with a cluster. Each change calls the method of its single command.</summary>
/// <param name="prune">Removes what the files lack, in the sections that they have.</param>
internal sealed class AccessPlanner(
    Invocation call,
    AccessSet files,
    Manifest manifest,
    ClusterAccess cluster,
    bool prune
)
{
    private readonly AccessPlan _plan = new();
    private readonly ConcordClient _client = call.Client;

    /// <param name="applications">Those that exist after the settings are applied, as far as the files tell.</param>
    public async Task<AccessPlan> PlanAsync(IReadOnlyCollection<string> applications, CancellationToken stop)
    {
        // A trust rule needs its roles, so they are created before it and deleted after it.
        PlanPolicies();
        foreach (var (role, rights) in files.Roles ?? [])
        {
            Grant(role, rights);
        }

        await ShareAsync(applications, stop);
        PlanTrust();
        await UnshareAsync(stop);
        foreach (var (role, present) in files.Roles is null ? [] : cluster.Roles)
        {
            Revoke(role, present);
        }

        return _plan;
    }

    private void PlanPolicies()
    {
        var present = cluster.Set.Policies!;
        foreach (var (pattern, policy) in files.Policies ?? [])
        {
            SetPolicy(present.GetValueOrDefault(pattern), policy);
        }

        foreach (var pattern in Surplus(present.Keys, files.Policies?.Keys))
        {
            if (cluster.IsRoot)
            {
                Remove(
                    new(ChangeKind.Removed, $"policy {pattern}", [.. AccessWriter.Lines(present[pattern])])
                    {
                        Warning = $"The policy no longer protects {pattern}.",
                        Stage = Stage.AfterRelease,
                        WriteAsync = async stop =>
                        {
                            await _client.Approvals.DeletePolicyAsync(pattern, stop);
                            await cluster.Applied.ForgetAsync($"policy {pattern}", stop);
                        },
                    }
                );
            }
        }
    }

    private void SetPolicy(PublishPolicy? old, PublishPolicy policy)
    {
        var subject = $"policy {policy.Pattern}";
        var change = Compare(subject, old is null ? null : AccessWriter.Lines(old), AccessWriter.Lines(policy));
        if (old is not null && cluster.IsRoot)
        {
            FindDrift(subject, [.. AccessWriter.Lines(old)], [.. AccessWriter.Lines(policy)]);
        }

        if (change is null || !Permits(cluster.IsRoot, subject))
        {
            return;
        }

        old ??= PolicyRules.None(policy.Pattern);
        var weakenings = string.Join(", ", PolicyRules.Weakenings(old, policy));
        if (weakenings.Length > 0 && PolicyRules.Weakenings(policy, old).Any())
        {
            _plan.MixedPolicies.Add(policy.Pattern);
        }

        _plan.Changes.Add(
            change with
            {
                Warning = weakenings.Length > 0 ? $"The policy for {policy.Pattern} gets weaker: {weakenings}." : null,
                Stage = weakenings.Length > 0 ? Stage.AfterRelease : Stage.BeforeSettings,
                WriteAsync = async stop =>
                {
                    await _client.Approvals.SetPolicyAsync(policy.Pattern, PolicyRules.EditFor(policy), stop);
                    await cluster.Applied.RecordAsync(subject, AccessWriter.Lines(policy), stop);
                },
            }
        );
    }

    /// <summary>The files know a state that equals them, that was applied, or that was exported to them.</summary>
    private void FindDrift(string subject, List<string> present, List<string> wanted)
    {
        var applied = cluster.Applied;
        if (present.SequenceEqual(wanted))
        {
            if (!applied.IsRecorded(subject, present))
            {
                _plan.Matches.Add(stop => applied.RecordAsync(subject, present, stop));
            }
        }
        else if (
            manifest.Access?.GetValueOrDefault(subject) != applied.StampOf(subject, present)
            && applied.DriftOf(subject, present, wanted) is [_, ..] fields
        )
        {
            _plan.Drift.Add(new(subject, "somebody", null, "by hand", fields));
        }
    }

    private void Grant(string role, List<RoleRight> rights)
    {
        var subject = $"role {role}";
        if (cluster.IsRoot && !cluster.Roles.ContainsKey(role))
        {
            _plan.Changes.Add(
                new(ChangeKind.Added, subject, [])
                {
                    WriteAsync = stop =>
                        _client.Auth.RoleAddAsync(new() { Name = role }, cancellationToken: stop).ResponseAsync,
                }
            );
        }

        // Only root can tell whether a role without rights exists.
        Permits(cluster.IsRoot || (rights.Count > 0 && rights.TrueForAll(cluster.MayChange)), subject);
        var present = PermissionSet.Of(cluster.Roles.GetValueOrDefault(role) ?? []);
        foreach (var right in rights.Where(one => cluster.MayChange(one) && !present.Has(one)))
        {
            // A permission replaces the one for the same range, so it includes what the role has there.
            present.Add(right.Permissions);
            var range = right.Permissions[0].Range;
            var permission = new KeyPermission(present[range], range);
            _plan.Changes.Add(
                new(ChangeKind.Changed, subject, [$"+ {right}"])
                {
                    WriteAsync = stop =>
                        right.Grant is { } grant
                            ? _client.GrantRightAsync(role, grant, stop)
                            : _client.GrantPermissionAsync(role, permission, stop),
                }
            );
        }
    }

    private void Revoke(string role, List<RoleRight> present)
    {
        var subject = $"role {role}";
        if (!files.Roles!.TryGetValue(role, out var rights) && cluster.IsRoot)
        {
            Remove(
                new(ChangeKind.Removed, subject, [.. present.Select(static one => $"{one}")])
                {
                    Warning = $"All users, tokens and trust rules lose the role {role}.",
                    Stage = Stage.AfterRelease,
                    WriteAsync = stop =>
                        _client.Auth.RoleDeleteAsync(new() { Role = role }, cancellationToken: stop).ResponseAsync,
                }
            );
            return;
        }

        var (wanted, left) = (PermissionSet.Of(rights ?? []), PermissionSet.Of(present.Concat(rights ?? [])));
        foreach (var right in present.Where(one => !wanted.Has(one)))
        {
            List<KeyPermission> narrowed =
            [
                .. from one in right.Permissions
                where left[one.Range] != wanted[one.Range]
                select one with
                {
                    Access = wanted[one.Range],
                },
            ];
            narrowed.ForEach(one => left[one.Range] = one.Access);
            var isOwn =
                right.Grant?.Right == Protocol.V1.ConfigurationRight.Owner && cluster.Caller.Roles.Contains(role);
            Remove(
                new(ChangeKind.Changed, subject, [$"- {right}"])
                {
                    Warning = $"The role {role} loses '{right.Text}' on {right.Field}.",
                    Stage = isOwn ? Stage.Last : Stage.AfterRelease,
                    WriteAsync = stop =>
                        cluster.IsRoot ? NarrowAsync(role, narrowed, stop) : RevokeAsync(role, right, rights, stop),
                }
            );
        }
    }

    /// <summary>Each range gets its final access in one write, so a right that stays is never interrupted.</summary>
    private async Task NarrowAsync(string role, List<KeyPermission> permissions, CancellationToken stop)
    {
        foreach (var one in permissions)
        {
            await (
                one.Access == KeyAccess.None
                    ? _client.RevokePermissionAsync(role, one.Range, stop)
                    : _client.GrantPermissionAsync(role, one, stop)
            );
        }
    }

    /// <summary>An owner cannot write ranges. Revoking 'edit' takes 'read' with it, which may have to stay.</summary>
    private async Task RevokeAsync(string role, RoleRight right, List<RoleRight>? staying, CancellationToken stop)
    {
        var request = new Protocol.V1.RoleRight
        {
            Role = role,
            Right = right.Grant!.Right.Name,
            Target = right.Grant.Target,
        };
        await _client.Identities.RevokeRightAsync(request, cancellationToken: stop);
        foreach (var one in staying?.Where(one => one.Permissions.IntersectBy(Ranges(right), Range).Any()) ?? [])
        {
            await _client.GrantRightAsync(role, one.Grant!, stop);
        }

        static Client.Kv.KeyRange Range(KeyPermission one) => one.Range;
        static IEnumerable<Client.Kv.KeyRange> Ranges(RoleRight of) => of.Permissions.Select(Range);
    }

    private async Task ShareAsync(IReadOnlyCollection<string> applications, CancellationToken stop)
    {
        foreach (var share in (files.Shares ?? []).Except(cluster.Set.Shares!))
        {
            var (subject, isNew) = ($"share {share}", false);
            if (!Permits(cluster.Owns(share.Application), subject))
            {
                continue;
            }

            try
            {
                await _client.Sharing.ShareAsync(share.Application, share.With, call.Author, dryRun: true, stop);
            }
            catch (ConcordServerException unknown) when (unknown.Code == "unknown_application")
            {
                isNew = applications.Contains(share.Application)
                    ? true
                    : throw files.Places[subject].Error(unknown.Detail.Message, unknown.Remedy);
            }

            _plan.Changes.Add(
                new(ChangeKind.Added, subject, [])
                {
                    Warning = isNew
                        ? $"{share.Application} is new, so it is shared only after the release. "
                            + "Running services that begin to import it are refused until then."
                        : null,
                    Stage = isNew ? Stage.AfterSettings : Stage.BeforeSettings,
                    WriteAsync = token =>
                        _client.Sharing.ShareAsync(share.Application, share.With, call.Author, dryRun: false, token),
                }
            );
        }
    }

    private async Task UnshareAsync(CancellationToken stop)
    {
        foreach (var share in Surplus(cluster.Set.Shares!, files.Shares).Where(one => cluster.Owns(one.Application)))
        {
            var count = prune ? (await SendAsync(dryRun: true, stop)).LockedOutInstances : 0;
            Remove(
                new(ChangeKind.Removed, $"share {share}", [])
                {
                    Warning =
                        $"Importers that match '{share.With}' lose the share of {share.Application}."
                        + (count > 0 ? $" Connected instances that depend on it now: {count}." : ""),
                    LocksOut = count > 0,
                    Stage = Stage.AfterRelease,
                    WriteAsync = token => SendAsync(dryRun: false, token),
                }
            );

            Task<ShareResult> SendAsync(bool dryRun, CancellationToken token) =>
                _client.Sharing.UnshareAsync(share.Application, share.With, call.Author, dryRun, token);
        }
    }

    private void PlanTrust()
    {
        var present = cluster.Set.Trust ?? [];
        foreach (var (name, rule) in files.Trust ?? [])
        {
            if (Permits(cluster.IsRoot, $"trust {name}"))
            {
                RequireRoles(rule);
                if (present.TryGetValue(name, out var old))
                {
                    FindDrift($"trust {name}", [.. AccessWriter.Lines(old)], [.. AccessWriter.Lines(rule)]);
                }

                SetRule(old, rule);
            }
        }

        foreach (var name in Surplus(present.Keys, files.Trust?.Keys))
        {
            Remove(
                new(ChangeKind.Removed, $"trust {name}", [.. AccessWriter.Lines(present[name])])
                {
                    Warning = $"The clients of the trust rule {name} can no longer sign in by it.",
                    Stage = LateStageOf(name),
                    WriteAsync = async stop =>
                    {
                        // The caller may have signed in by this rule, so it goes last.
                        await cluster.Applied.ForgetAsync($"trust {name}", stop);
                        await _client.Identities.DeleteTrustRuleAsync(new() { Name = name }, cancellationToken: stop);
                    },
                }
            );
        }
    }

    private void RequireRoles(JwtTrustRule rule)
    {
        var staying = prune && files.Roles is not null ? [] : cluster.Roles;
        foreach (var role in rule.Roles.Where(role => role != AccessSet.RootRole && !staying.ContainsKey(role)))
        {
            if (files.Roles?.ContainsKey(role) != true)
            {
                throw files
                    .Places[$"trust {rule.Name}"]
                    .Error($"The rule gives the role '{role}', which would not exist.", "Add it under 'roles'.");
            }
        }
    }

    private void SetRule(JwtTrustRule? old, JwtTrustRule rule)
    {
        var subject = $"trust {rule.Name}";
        if (Compare(subject, old is null ? null : AccessWriter.Lines(old), AccessWriter.Lines(rule)) is not { } change)
        {
            return;
        }

        if (rule.Roles.Count == 0)
        {
            throw files.Places[subject].Error("Without a role, the rule could do nothing.", "Give it a role.");
        }

        var lost = old?.Roles.Except(rule.Roles).ToList() ?? [];
        var acceptsSame = old is null || LinesWithoutRoles(old).SequenceEqual(LinesWithoutRoles(rule));
        if (acceptsSame && lost.Count > 0 && rule.Roles.Except(old!.Roles).Any())
        {
            // Its clients have the old and the new roles while the settings change.
            var both = new JwtTrustRule(rule) { Roles = { lost } };
            SetRule(old, both);
            SetRule(both, rule);
            return;
        }

        var warning =
            (acceptsSame ? "" : $"The trust rule {rule.Name} may refuse present clients, or accept others. ")
            + (lost.Count > 0 ? $"The clients of the trust rule {rule.Name} lose {string.Join(", ", lost)}." : "");
        var stage = warning.Length > 0 ? LateStageOf(rule.Name) : Stage.BeforeSettings;
        _plan.Changes.Add(
            change with
            {
                Warning = warning.Length > 0 ? warning.TrimEnd() : Shadowing(old, rule),
                Stage = stage,
                WriteAsync = async stop =>
                {
                    await _client.Identities.AddTrustRuleAsync(
                        new() { Rule = rule, Replace = old is not null },
                        cancellationToken: stop
                    );

                    // The caller's own rule may no longer allow a write. The next apply records the match.
                    if (stage != Stage.Last)
                    {
                        await cluster.Applied.RecordAsync(subject, AccessWriter.Lines(rule), stop);
                    }
                },
            }
        );
    }

    private static IEnumerable<string> LinesWithoutRoles(JwtTrustRule rule)
    {
        var copy = rule.Clone();
        copy.Roles.Clear();
        return AccessWriter.Lines(copy);
    }

    /// <summary>Only the narrowest rule applies to a JWT, so a new one can take roles from running clients.</summary>
    private string? Shadowing(JwtTrustRule? old, JwtTrustRule rule)
    {
        var warnings =
            from wider in old is null ? cluster.Set.Trust ?? [] : []
            where wider.Value.Issuer == rule.Issuer && wider.Value.Audience == rule.Audience
            where
                wider.Value.Claims.All(claim =>
                    rule.Claims.TryGetValue(claim.Key, out var value)
                    && Protocol.V1.NamePattern.Matches(claim.Value, value)
                )
            let lost = string.Join(", ", wider.Value.Roles.Except(rule.Roles))
            where lost.Length > 0
            select $"The trust rule {rule.Name} overlaps {wider.Key}. Only one applies, so clients may lose {lost}.";
        return warnings.FirstOrDefault();
    }

    private Stage LateStageOf(string rule) => cluster.Caller.User == $"jwt:{rule}" ? Stage.Last : Stage.AfterRelease;

    private bool Permits(bool isAllowed, string subject)
    {
        if (!isAllowed)
        {
            _plan.NotPermitted.Add($"{subject} ({files.Places[subject]})");
        }

        return isAllowed;
    }

    private void Remove(AccessChange change)
    {
        if (prune)
        {
            _plan.Changes.Add(change);
        }
        else
        {
            _plan.Unmanaged.Add(
                change is { Kind: ChangeKind.Changed, Details: [var line] }
                    ? $"{change.Subject} ({line[2..]})"
                    : change.Subject
            );
        }
    }

    private static IEnumerable<T> Surplus<T>(IEnumerable<T> present, IEnumerable<T>? wanted) =>
        wanted is null ? [] : present.Except(wanted);

    /// <summary>Null if the entry stays as it is.</summary>
    private static AccessChange? Compare(string subject, IEnumerable<string>? before, IEnumerable<string> after)
    {
        if (before is null)
        {
            return new(ChangeKind.Added, subject, [.. after]);
        }

        List<string> lines =
        [
            .. before.Except(after).Select(static line => $"- {line}"),
            .. after.Except(before).Select(static line => $"+ {line}"),
        ];
        return lines.Count > 0 ? new(ChangeKind.Changed, subject, lines) : null;
    }
}
