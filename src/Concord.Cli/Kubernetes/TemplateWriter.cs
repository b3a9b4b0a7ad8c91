using System.Net;
using System.Runtime.ExceptionServices;
using System.Text.Json.Nodes;

namespace Concord.Cli.Kubernetes;

/// <summary>Writes the release references, the state and the fixed Secret of one workload.</summary>
internal sealed class TemplateWriter(KubernetesApi api, NamespaceGrant space, WorkloadEvents events)
{
    private readonly FixedSecret _fixed = new(api, space);
    private string? _patchedVersion;
    private (PodTemplate Template, string Choice, bool IsComplete) _checked;

    /// <summary>Why the last <see cref="WriteAsync"/> went on without the fixed Secret.</summary>
    public ExceptionDispatchInfo? Failure { get; private set; }

    /// <summary>The watch has not brought the last patch yet.</summary>
    public bool IsAheadOf(Workload workload) => workload.ResourceVersion == _patchedVersion;

    /// <summary>Sets <see cref="Workload.Reference"/>.</summary>
    public Workload Resolve(Workload workload, IReadOnlyDictionary<string, StoredSecret> secrets)
    {
        var (template, options) = (workload.Template!, workload.Options!);
        if (template.Referenced == SecretReference.None)
        {
            return workload with { Reference = SecretPlan.ThroughFixedSecret(workload, secrets) };
        }

        if (
            secrets.GetValueOrDefault(template.Referenced.Secret) is not { } referenced
            || (options.IsInPlaceFor(template.Referenced) && !SecretPlan.Holds(workload, template.Referenced, secrets))
        )
        {
            return workload with { Reference = null };
        }

        var stamp = StampOf(options, secrets);
        var choice =
            $"{options.Secret} {options.File} {options.AvoidsEnv} {stamp} {string.Join(' ', options.Containers)}";
        if (_checked.Template != template || _checked.Choice != choice)
        {
            _checked = (template, choice, template.IsComplete(referenced.Keys(), options, stamp));
        }

        return workload with
        {
            Reference = _checked.IsComplete ? template.Referenced : null,
        };
    }

    /// <param name="state">It is written unless it is the workload's. The Secret of its target must exist.</param>
    /// <returns>Whether the workload had it all already.</returns>
    public async Task<bool> WriteAsync(
        Workload workload,
        SyncState state,
        NamespaceContent seen,
        CancellationToken stop
    )
    {
        Failure = null;
        var name = workload.Options!.Secret;
        var isOwner = seen.OwnerOfSecret(workload)?.Uid == workload.Uid;
        var plan = SecretPlan.Of(workload, state, [.. seen.PodsOf(workload)], seen.Secrets, isOwner);
        if (plan.Fixed is { } content)
        {
            try
            {
                await _fixed.CopyAsync(workload, content, seen.Secrets.GetValueOrDefault(name!), stop);
            }
            catch (KubernetesException error)
                when (error.Status == HttpStatusCode.Forbidden || state.Target == state.Good)
            {
                // Neither a narrow Role nor a quota may stop what release references alone can do.
                Failure = ExceptionDispatchInfo.Capture(error);
                var canRefer = state.Target != workload.Reference && ReferencesSuffice(workload, state, seen.Secrets);
                plan = new(null, canRefer ? state.Target : null);
            }
        }

        if (plan.References is not null || state != workload.State || workload.TidiedManifest is not null)
        {
            await PatchAsync(workload, state, plan.References, seen, stop);
            return false;
        }

        if (workload.ReleasedFields is { } fields)
        {
            await SendAsync(workload, [], "managedFields", JsonNode.Parse(fields), stop);
        }

        return true;
    }

    private static string StampOf(WorkloadOptions options, IReadOnlyDictionary<string, StoredSecret> secrets) =>
        secrets.GetValueOrDefault(options.Secret ?? "")?.Stamp ?? "";

    /// <summary>A release reference cannot unset a key of the fixed Secret. That must not stop the way back.</summary>
    private static bool ReferencesSuffice(
        Workload workload,
        SyncState state,
        IReadOnlyDictionary<string, StoredSecret> secrets
    )
    {
        var present = workload.Uses.Length == 0 ? null : secrets.GetValueOrDefault(workload.Options!.Secret!);
        return !workload.Options!.IsInPlaceFor(state.Target!)
            && (
                state.Target == state.Good || present?.Keys().Except(secrets[state.Target!.Secret].Keys()).Any() != true
            );
    }

    private async Task PatchAsync(
        Workload workload,
        SyncState state,
        SecretReference? references,
        NamespaceContent seen,
        CancellationToken stop
    )
    {
        var patch = new JsonObject();
        var keys = references is null ? [] : seen.Secrets.GetValueOrDefault(references.Secret)?.Keys() ?? [];
        if (references is not null)
        {
            var template = workload.Kind.TemplatePath!.Aggregate<string, JsonNode>(patch, static (node, field) =>
                node[field] = new JsonObject()
            );
            var (present, options) = (workload.Template!, workload.Options!);
            template["spec"] = present.SpecWith(
                references,
                present.KeepsEnvFrom(options) ? null : keys,
                options,
                StampOf(options, seen.Secrets)
            );
        }

        var annotations = new JsonObject { [SyncState.Annotation] = state.ToJson() };
        if (workload.TidiedManifest is not null)
        {
            annotations[LastApplied.Annotation] = workload.TidiedManifest;
        }

        await SendAsync(workload, patch, "annotations", annotations, stop);
        if (workload.TidiedManifest is not null)
        {
            events.Note(
                workload,
                "Removed empty lists from the last applied manifest, so that diffs keep the release references."
            );
        }

        if (references is not null)
        {
            var isWanted = (references == SecretReference.None ? state.Target : references) == state.Wanted!.Reference;
            events.Note(
                workload,
                $"The pods get {(isWanted ? $"release {state.Wanted.Release}" : "their earlier settings")}."
            );
        }

        if (
            references is { File: null }
            && string.Join(", ", workload.Template!.Hidden(keys, workload.Options!)) is [_, ..] hidden
        )
        {
            await events.NoteHiddenAsync(workload, hidden, stop);
        }

        if (state.IsApplied && !workload.State.IsApplied)
        {
            events.Note(workload, $"Release {state.Wanted!.Release} is applied.");
        }
    }

    /// <summary>A merge patch with one field of the metadata. It fails if the workload has changed.</summary>
    private async Task SendAsync(
        Workload workload,
        JsonObject patch,
        string field,
        JsonNode? value,
        CancellationToken stop
    )
    {
        patch["metadata"] = new JsonObject { ["resourceVersion"] = workload.ResourceVersion, [field] = value };
        var path = space.PathOf(workload.Path, workload.Kind.Group);
        var result = await api.SendAsync(HttpMethod.Patch, path, patch, stop);
        // A patch without an effect brings no event.
        var isSame = result["metadata"].Text("resourceVersion") == workload.ResourceVersion;
        _patchedVersion = isSame ? null : workload.ResourceVersion;
    }
}
