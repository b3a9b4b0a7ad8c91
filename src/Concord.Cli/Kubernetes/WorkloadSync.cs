using System.Globalization;
using System.Net;
using System.Runtime.ExceptionServices;
using System.Text.Json.Nodes;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Client.Connection;
using Concord.Client.Subscriptions;

namespace Concord.Cli.Kubernetes;

/// <summary>Subscribes for one workload, carries out what its controller decides, and reports the result.</summary>
internal sealed class WorkloadSync(SyncContext context, NamespaceGrant space, ConcordClient client) : IAsyncDisposable
{
    private readonly WorkloadController _controller = new(context.StartTime);
    private ConfigSubscription? _subscription;
    private string _id = "";
    private bool _reports;
    private string? _patchedVersion;
    private string? _warning;
    private string? _outage;
    private (int Count, TimeSpan RetryAt) _failures;

    /// <summary>The last settings that no Secret can hold.</summary>
    private (string Secret, string Reason) _unfit;

    /// <summary>The last Secret, so that a step without a change reads no document.</summary>
    private (SettingsSnapshot Settings, string UntypedName, string Secret) _stored;

    public void ResetTimers() => _controller.ResetTimers();

    public async Task SubscribeAsync(Workload workload)
    {
        var view = workload.Options?.View is { } named && space.Allows(named) ? named : null;
        // Only a new subscription withdraws a report. Without one, a workload is not chosen as a canary.
        if (_subscription?.View != view || (_reports && !workload.Rolls))
        {
            await DisposeAsync();
            var instance = InstanceIdentity.Of($"{workload.Name}.{space.Name}.{context.Cluster}".TrimEnd('.'));
            // The servers cut a long id, and the uid must survive that.
            instance.Id = _id = $"{instance.Host[..Math.Min(instance.Host.Length, 150)]}-{workload.Uid[..8]}";
            instance.ProcessId = 0;
            instance.Client = instance.Client.Replace("dotnet", "sync", StringComparison.Ordinal);
            var known = workload.State.Wanted?.Revision ?? 0;
            _subscription = view is null
                ? null
                : client.Subscribe(view, new() { OnBehalfOf = instance, KnownRevision = known });
        }

        _reports = workload.Rolls;
    }

    public async ValueTask StepAsync(Workload workload, NamespaceContent seen, CancellationToken stop)
    {
        if (_subscription is null)
        {
            await WarnAsync(workload, workload.Problem ?? space.RefusalOf(workload.Options!.View), stop);
            return;
        }

        if (workload.ResourceVersion == _patchedVersion || seen.At < _failures.RetryAt)
        {
            return;
        }

        var connection = _subscription.State;
        var settings = connection.Connected ? _subscription.Current : null;
        try
        {
            var rejection = await ReconcileAsync(workload, settings, seen, stop);
            // The error names another endpoint with each attempt, which is not worth an Event each time.
            _outage = connection.Connected ? null : connection.Refusal?.Message ?? _outage ?? connection.LastError;
            _failures = default;
            await WarnAsync(workload, rejection ?? (_outage is null ? null : $"No new settings: {_outage}"), stop);
        }
        catch (Exception error) when (error is KubernetesException or ConcordException)
        {
            var count = _failures.Count + 1;
            _failures = (count, seen.At + Backoff.Wait(count, 1, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30)));
            // A few conflicts only mean that the watch is behind.
            if (count > 3 || error is not KubernetesException { Status: HttpStatusCode.Conflict })
            {
                await WarnAsync(workload, settings?.Redact(error.Message) ?? error.Message, stop);
            }
        }
    }

    public ValueTask DisposeAsync() => _subscription?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <returns>The warning about a rejected release.</returns>
    private async Task<string?> ReconcileAsync(
        Workload workload,
        SettingsSnapshot? settings,
        NamespaceContent seen,
        CancellationToken stop
    )
    {
        Candidate? offered = null;
        ExceptionDispatchInfo? failure = null;
        try
        {
            offered = settings is null ? null : await StoreAsync(workload, settings, seen, stop);
        }
        catch (Exception error) when (error is KubernetesException or ConcordException)
        {
            // The release under way must still be judged, and taken back if it fails or is aborted.
            failure = ExceptionDispatchInfo.Capture(error);
        }

        var isUnfit = settings is not null && offered is null && failure is null;
        var isSuperseded = isUnfit || (failure?.SourceException is KubernetesException && !settings!.IsStaged);
        var state = _controller.Next(
            workload,
            offered,
            seen.PodsBySecret,
            seen.Secrets.ContainsKey,
            seen.At,
            isSuperseded
        );
        if (state.Target is not null)
        {
            await WriteAsync(workload, state, seen, stop);
        }

        failure?.Throw();
        var reason = isUnfit ? _unfit.Reason : state.Rejection?.Reason;
        if (settings is not null && _reports && (reason is not null || state.IsApplied))
        {
            _subscription!.ReportOnBehalf(settings, reason);
        }

        return reason is null ? null : $"Release {settings?.Release ?? state.Wanted?.Release} is rejected. {reason}";
    }

    private async Task WriteAsync(Workload workload, SyncState state, NamespaceContent seen, CancellationToken stop)
    {
        if (state == workload.State && state.Target == workload.Reference)
        {
            foreach (var pod in _controller.StuckPods(workload, seen.PodsByOwner[workload.Uid], seen.At))
            {
                await context.Api.DeleteAsync(space.PathOf($"pods/{pod.Name}"), pod.Uid, stop);
                context.Log.Note($"{NameOf(workload)}: Deleted the pod {pod.Name}, which blocked the update.");
            }

            return;
        }

        await context.Api.SendAsync(
            HttpMethod.Patch,
            space.PathOf(workload.Path, "apps"),
            workload.PatchFor(state),
            stop
        );
        _patchedVersion = workload.ResourceVersion;
        if (state.Target != workload.Reference)
        {
            var target =
                state.Target == state.Wanted?.Reference ? $"release {state.Wanted!.Release}" : "their earlier settings";
            context.Log.Note($"{NameOf(workload)}: The pods get {target}.");
        }
        else if (state is { IsApplied: true, Wanted: { } wanted } && !workload.State.IsApplied)
        {
            context.Log.Note($"{NameOf(workload)}: Release {wanted.Release} is applied.");
        }
    }

    /// <summary>Creates the Secret if it is missing. Null if the settings do not fit into one.</summary>
    private async Task<Candidate?> StoreAsync(
        Workload workload,
        SettingsSnapshot settings,
        NamespaceContent seen,
        CancellationToken stop
    )
    {
        var untyped = SettingsSecret.NameOf(workload, settings.Version, masked: null);
        if (_stored.Settings != settings || _stored.UntypedName != untyped || IsMissing(_stored.Secret))
        {
            var (document, masked) = await DocumentAsync(workload.Options!, settings, stop);
            var name = SettingsSecret.NameOf(workload, settings.Version, masked);
            try
            {
                if (IsMissing(name))
                {
                    List<string> omissions = [];
                    var secret = SettingsSecret.Of(name, workload, settings, document, omissions.Add);
                    await context.Api.SendAsync(HttpMethod.Post, space.PathOf("secrets"), secret, stop);
                    await WarnAsync(workload, omissions.Count == 0 ? null : string.Join(' ', omissions), stop);
                }
            }
            catch (CommandException error)
            {
                _unfit = (name, $"{error.Message} {error.Remedy}");
            }

            _stored = (settings, untyped, name);
        }

        return _stored.Secret == _unfit.Secret
            ? null
            : new(new(_stored.Secret, workload.Options!.File), settings.Release, settings.IsStaged, settings.Revision);

        bool IsMissing(string name) => name != _unfit.Secret && !seen.Secrets.ContainsKey(name);
    }

    /// <summary>Only the server knows types and lists. A Secret never changes, so the version must be exact.</summary>
    private async Task<(string? Text, string? Masked)> DocumentAsync(
        WorkloadOptions options,
        SettingsSnapshot settings,
        CancellationToken stop
    )
    {
        if (options.Format is null or "env")
        {
            return default;
        }

        var format = Enum.Parse<DocumentFormat>(options.Format, ignoreCase: true);
        var document = await client.Configs.GetForAsync(_id, options.View, format, stop);
        var masked =
            settings.Masks.Count == 0
                ? document
                : await client.Configs.GetMaskedForAsync(_id, options.View, format, stop);
        return
            document.Version == settings.Version
            && (masked.Version, masked.Release) == (document.Version, document.Release)
            ? (document.Rendered, masked.Rendered)
            : throw new ConcordUnavailableException(
                $"The server did not send the file of release {settings.Release}. If this repeats, update the servers."
            );
    }

    /// <summary>Each new problem is also an Event, because the workload's team may not see this log.</summary>
    private async Task WarnAsync(Workload workload, string? text, CancellationToken stop)
    {
        (var last, _warning) = (_warning, text);
        if (text is null || text == last)
        {
            return;
        }

        context.Log.Warn($"{NameOf(workload)}: {text}");
        var subject = workload.ToObjectReference();
        subject["namespace"] = space.Name;
        var now = context.Time.GetUtcNow().ToString("O", CultureInfo.InvariantCulture);
        var warning = new JsonObject
        {
            ["metadata"] = new JsonObject { ["generateName"] = "concord-sync-" },
            ["involvedObject"] = subject,
            ["source"] = new JsonObject { ["component"] = "concord-sync" },
            ["type"] = "Warning",
            ["reason"] = "SettingsNotSynced",
            ["message"] = text,
            ["firstTimestamp"] = now,
            ["lastTimestamp"] = now,
        };
        try
        {
            await context.Api.SendAsync(HttpMethod.Post, space.PathOf("events"), warning, stop);
        }
        catch (KubernetesException error)
        {
            context.Log.Warn($"{NameOf(workload)}: The Event is not recorded. {error.Message}");
        }
    }

    private string NameOf(Workload workload) => $"{space.Name}/{workload.Path}";
}
