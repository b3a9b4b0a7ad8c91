using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Rollouts;

/// <summary>The secrets that gates send. Whoever chooses the address can read them, and needs that right.</summary>
internal static class GateSecrets
{
    /// <summary>
    /// Fixes each header to the present value of its secret. If it followed the key, a paused rollout would send later
    /// values to somebody who has lost the right.
    /// </summary>
    public static async Task<RolloutPlan> BindAsync(ConfigStore store, RolloutPlan plan, CancellationToken cancellation)
    {
        if (plan.Gates.All(static gate => gate.Headers is null))
        {
            return plan;
        }

        var gates = await store.ReadAsync(
            state =>
                plan.Gates.Select(gate =>
                        gate with
                        {
                            Headers = gate.Headers?.Select(one => Bind(state, one)).ToList(),
                        }
                    )
                    .ToList(),
            cancellation
        );
        return plan with { Gates = gates };
    }

    /// <summary>Call it before the first request, because the trial of a dry run sends the secrets too.</summary>
    public static async Task AuditAsync(ConfigStore store, RolloutPlan plan, CancellationToken cancellation)
    {
        foreach (var gate in plan.Gates)
        {
            foreach (var (path, key) in gate.Headers?.Select(static one => one.Source()) ?? [])
            {
                var detail = $"{key} to {new Uri(gate.Url).GetLeftPart(UriPartial.Authority)}";
                await store.RecordAsync(new("secret.send", path.Text) { Detail = detail }, cancellation);
            }
        }
    }

    /// <exception cref="ConfigException">This member cannot decrypt the value, or no header can hold it.</exception>
    public static string Open(ConfigState state, GateHeader header)
    {
        using var values = new SecretValues(state);

        // A secret from a file often ends with a line break.
        var value = values.Open(SecretValues.Find(state, header.Source().Path, header.Mask!)).Trim();
        return value.AsSpan().ContainsAnyExceptInRange(' ', '~')
            ? throw Refusal.Invalid(
                $"The secret of the header {header.Name} is not one line of ASCII.",
                GateHeader.Field,
                "Store the value of the header alone, such as 'Bearer TOKEN'."
            )
            : value;
    }

    private static GateHeader Bind(ConfigState state, GateHeader header)
    {
        var (path, key) = header.Source();
        path = state.Spelled(path);
        state.Rights.RequireRead(path);
        state.Rights.RequireReadSecrets(path);
        var mask = SecretSealer
            .SecretsOf(path, state.PublishedDocument(path))
            .Where(one =>
                KeyText.Identity.Equals(one.Key, key) || KeyText.Identity.Equals(one.Key, KeyText.Normalise(key))
            )
            .Select(static one => one.Value.Text)
            .FirstOrDefault();
        if (mask is null || SecretMask.AllIn(mask).First() != mask)
        {
            throw Refusal.Invalid(
                $"{path} has no published secret '{ConfigNames.Shorten(key)}' without references.",
                GateHeader.Field,
                "Store the header's whole value with 'concord config put APP/ENV KEY=- --secret', and publish it."
            );
        }

        var bound = header with { Secret = $"{path.Application}/{path.Environment}/{path.Name}:{key}", Mask = mask };
        Open(state, bound);
        return bound;
    }
}
