using System.Net;
using System.Runtime.ExceptionServices;
using Concord.Client;
using Concord.Client.Connection;
using Concord.Client.Subscriptions;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Kubernetes;

/// <summary>Subscribes for one workload, carries out what its controller decides, and reports the result.</summary>
internal sealed class WorkloadSync : IAsyncDisposable
{
    private readonly SyncContext _context;
    private readonly NamespaceGrant _space;
    private readonly ConcordClient _client;
    private readonly WorkloadController _controller;
    private readonly WorkloadEvents _events;
    private readonly VersionSecrets _versions;
    private readonly TemplateWriter _writer;
    private readonly WorkloadHistory _history;
    private ViewFeed? _subscription;
    private bool _reports;
    private string? _outage;
    private (int Count, TimeSpan RetryAt) _failures;
    private WorkloadHealth _health = WorkloadHealth.Progressing;

    public WorkloadSync(SyncContext context, NamespaceGrant space, ConcordClient client)
    {
        (_context, _space, _client) = (context, space, client);
        _controller = new(context.StartTime);
        _events = new(context, space);
        _versions = new(client, _events);
        _writer = new(context.Api, space, _events);
        _history = new(context.Api, space, _events);
    }

    public void ResetTimers() => _controller.ResetTimers();

    public async Task SubscribeAsync(Workload workload)
    {
        var view = workload.Options?.View is { } named && _space.Allows(named) ? named : null;
        // Only a new subscription withdraws a report. Without one, a workload is not chosen as a canary.
        if (_subscription?.View != view || (_reports && !workload.GivesVerdicts))
        {
            await DisposeAsync();
            var instance = InstanceIdentity.Of($"{workload.Name}.{_space.Name}.{_context.Cluster}".TrimEnd('.'));
            // The servers cut a long id, and the uid must survive that.
            instance.Id = $"{instance.Host[..Math.Min(instance.Host.Length, 150)]}-{workload.Uid[..8]}";
            _versions.InstanceId = instance.Id;
            instance.ProcessId = 0;
            instance.Client = instance.Client.Replace("dotnet", "sync", StringComparison.Ordinal);
            var known = workload.State.Wanted?.Revision ?? 0;
            _subscription = view is null
                ? null
                : _client.OpenFeed(view, new() { OnBehalfOf = instance, KnownRevision = known });
        }

        _reports = workload.GivesVerdicts;
    }

    public async ValueTask StepAsync(Workload workload, NamespaceContent seen, CancellationToken stop)
    {
        if (_subscription is null)
        {
            _health = WorkloadHealth.Failing;
            await _events.WarnAsync(workload, workload.Problem ?? _space.RefusalOf(workload.Options!.View), stop);
        }
        else if (!_writer.IsAheadOf(workload) && seen.At >= _failures.RetryAt)
        {
            await TryStepAsync(workload, _subscription, seen, stop);
        }

        _context.Health.Report(_space.Name, workload.Uid, _health, _subscription?.State.Connected != false);
    }

    public ValueTask DisposeAsync() => _subscription?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>A Job may share the Secret of a workload with the same settings.</summary>
    private static string? RivalryOf(Workload workload, NamespaceContent seen)
    {
        var (owner, options) = (seen.OwnerOfSecret(workload) ?? workload, workload.Options!);
        if (owner.Options is null)
        {
            return $"The Secret {options.Secret} belongs to {owner.Path}, which has a wrong annotation. Correct that.";
        }

        var isShared = workload.Template is null && owner.Options.View == options.View;
        return owner.Uid == workload.Uid || (isShared && owner.Options.Form == options.Form)
            ? null
            : $"The Secret {options.Secret} belongs to {owner.Path}. Choose another name.";
    }

    private async Task TryStepAsync(
        Workload workload,
        ViewFeed subscription,
        NamespaceContent seen,
        CancellationToken stop
    )
    {
        var rivalry = RivalryOf(workload, seen);
        // Its pods would get the settings of the Secret's owner too.
        workload = workload.Uses.Length > 0 ? workload with { Refusal = workload.Refusal ?? rivalry } : workload;
        var connection = subscription.State;
        var settings = connection.Connected ? subscription.Received : null;
        try
        {
            var rejection = workload.Template is null
                ? await ProvideAsync(workload, settings, seen, stop)
                : await RollAsync(_writer.Resolve(workload, seen.Secrets), settings, seen, stop);
            // The error names another endpoint with each attempt, which is not worth an Event each time.
            _outage = connection.Connected ? null : connection.Refusal?.Message ?? _outage ?? connection.LastError;
            _failures = default;
            _health = rivalry is null ? _health : WorkloadHealth.Failing;
            var outage = _outage is null ? null : $"No new settings: {_outage}";
            await _events.WarnAsync(workload, rejection ?? rivalry ?? outage, stop);
        }
        catch (Exception error) when (error is KubernetesException or ConcordException)
        {
            var count = _failures.Count + 1;
            _failures = (count, seen.At + Backoff.Wait(count, 1, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30)));
            // A few conflicts only mean that the watch is behind.
            if (count > 3 || error is not KubernetesException { Status: HttpStatusCode.Conflict })
            {
                _health = WorkloadHealth.Failing;
                _context.Health.CountFailure();
                await _events.WarnAsync(workload, settings?.Redact(error.Message) ?? error.Message, stop);
            }
        }
    }

    /// <summary>An object without a template that can change only gets the stable settings in its Secret.</summary>
    /// <returns>The warning about a rejected release.</returns>
    private async Task<string?> ProvideAsync(
        Workload workload,
        SettingsSnapshot? settings,
        NamespaceContent seen,
        CancellationToken stop
    )
    {
        var stored = seen.Secrets.GetValueOrDefault(workload.Options!.Secret!);
        _health = stored is null ? WorkloadHealth.Progressing : WorkloadHealth.Applied;
        if (settings is null or { IsStaged: true } || seen.OwnerOfSecret(workload)?.Uid != workload.Uid)
        {
            return null;
        }

        if (await _versions.OfferAsync(workload, settings, stop) is not { Reference.Secret: var version })
        {
            _health = WorkloadHealth.Rejected;
            return $"Release {settings.Release} is rejected. {_versions.Unfit}";
        }

        if (stored?.Source != version)
        {
            var data = (await _versions.BuildAsync(workload, stop))["stringData"]!.AsObject();
            await new FixedSecret(_context.Api, _space).WriteAsync(workload, version, "stringData", data, stored, stop);
            _events.Note(workload, $"The Secret {workload.Options.Secret} has release {settings.Release}.");
        }

        return null;
    }

    /// <returns>The warning about a rejected release.</returns>
    private async Task<string?> RollAsync(
        Workload workload,
        SettingsSnapshot? settings,
        NamespaceContent seen,
        CancellationToken stop
    )
    {
        // In a template without release references, the pods have what the fixed Secret has.
        var throughFixedSecret =
            workload.Template!.Referenced == SecretReference.None ? workload.Reference!.Secret : "";
        var pods = seen.PodsOf(workload)
            .Select(pod => pod.Secret == "" ? pod with { Secret = throughFixedSecret } : pod)
            .ToList();
        var bySecret = pods.ToLookup(static pod => pod.Secret);
        SyncState state;
        Candidate? offered = null;
        ExceptionDispatchInfo? failure = null;
        try
        {
            offered = settings is null ? null : await _versions.OfferAsync(workload, settings, stop);
            state = Decide(offered, isSuperseded: settings is not null && offered is null);
            if (offered is not null && offered.Reference == state.Target && IsMissing(state.Target))
            {
                var secret = await _versions.BuildAsync(workload, stop);
                await _context.Api.SendAsync(HttpMethod.Post, _space.PathOf("secrets"), secret, stop);
            }
        }
        catch (Exception error) when (error is KubernetesException or ConcordException)
        {
            // The release under way must still be judged, and taken back if it fails or is aborted.
            failure = ExceptionDispatchInfo.Capture(error);
            state = Decide(
                null,
                error is KubernetesException { Status: not HttpStatusCode.Conflict } && !settings!.IsStaged
            );
        }

        // The release references need the keys of a new Secret, which the watch brings for the next step.
        var isReady = state.Target is not null && !IsMissing(state.Target);
        var isSettled = isReady && await _writer.WriteAsync(workload, state, seen, stop);
        if (isSettled)
        {
            await DeleteStuckPodsAsync(workload, pods, seen.At, stop);
        }
        else if (isReady)
        {
            _controller.Remember(state);
        }

        failure?.Throw();
        var reason = settings is not null && offered is null ? _versions.Unfit : state.Rejection?.Reason;
        _health = state.IsApplied || (isReady && !workload.Rolls) ? WorkloadHealth.Applied : WorkloadHealth.Progressing;
        _health = reason is null ? _health : WorkloadHealth.Rejected;
        if (settings is not null && _reports)
        {
            Report(workload, settings, offered is null ? [] : bySecret[offered.Reference.Secret]);
            if (reason is not null || state.IsApplied)
            {
                _subscription!.Report(settings, reason);
            }
        }

        // The patch has just made a withdrawn revision the target of an undo, so this must not wait for the next step.
        if (isReady)
        {
            await _history.DeleteWithdrawnAsync(workload, state, seen, stop);
        }

        if (isSettled)
        {
            await _history.PruneAsync(workload, stop);
        }

        _writer.Failure?.Throw();
        return reason is null ? null : $"Release {settings?.Release ?? state.Wanted?.Release} is rejected. {reason}";

        SyncState Decide(Candidate? candidate, bool isSuperseded) =>
            _controller.Next(workload, candidate, bySecret, seen.Secrets.ContainsKey, seen.At, isSuperseded);

        bool IsMissing(SecretReference reference) =>
            reference != SecretReference.None && !seen.Secrets.ContainsKey(reference.Secret);
    }

    private void Report(Workload workload, SettingsSnapshot settings, IEnumerable<Pod> pods) =>
        _subscription!.ReportPods(
            settings,
            (int)workload.Replicas,
            [
                .. pods.Select(static pod => new V1.Pods.Types.Pod
                {
                    Name = pod.Name,
                    Addresses = { pod.Addresses },
                    Ready = pod.IsReady,
                }),
            ]
        );

    private async Task DeleteStuckPodsAsync(Workload workload, List<Pod> pods, TimeSpan now, CancellationToken stop)
    {
        foreach (var pod in _controller.StuckPods(workload, pods, now))
        {
            await _context.Api.DeleteAsync(_space.PathOf($"pods/{pod.Name}"), pod.Uid, stop);
            _events.Note(workload, $"Deleted the pod {pod.Name}, which blocked the update.");
        }
    }
}
