using System.Globalization;
using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Connectors;
using Concord.Documents.Formats;

namespace Concord.Mirrors;

/// <summary>The result of one comparison with a mirror.</summary>
/// <param name="Revision">The revision of the release that is there now.</param>
/// <param name="IsMended">Somebody else had changed the settings in the mirror.</param>
internal readonly record struct MirrorOutcome(long Revision, bool IsMended);

/// <summary>Brings one mirror to the newest release, in one step and never to an older one.</summary>
/// <param name="identity">Distinguishes the mirrors of this cluster from those of others.</param>
internal sealed class MirrorWriter(
    ConfigReader reader,
    string identity,
    MirrorRecord record,
    IMirrorStore mirror,
    AdmissionControl admission
)
{
    /// <summary>If another program writes there all the time, a person has to decide.</summary>
    private const int AttemptsMax = 8;

    /// <summary>Each name repeats the separator, so a long one would multiply the size of the settings.</summary>
    private const int SeparatorCharactersMax = 16;

    /// <summary>Whether the settings here or in the store were large when they were last seen.</summary>
    private bool? _isLarge;
    private bool _hasFailed;

    /// <summary>A write was refused because the place in the store belongs to another Concord.</summary>
    public bool HasYielded { get; private set; }

    /// <param name="hasWritten">The store has held a release since somebody added this mirror.</param>
    /// <exception cref="MirrorException">The write is impossible, and the store is unchanged.</exception>
    /// <exception cref="Concord.Store.StoreException">This member does not know the newest state.</exception>
    public async Task<MirrorOutcome> WriteAsync(bool hasWritten, CancellationToken cancellation)
    {
        var scheduler = admission.Scheduler(_hasFailed ? WorkClass.MirrorRetry : WorkClass.MirrorWrite);
        _hasFailed = true;
        _isLarge ??= MirrorSize.IsLarge(await ResolveAsync(cancellation).ConfigureAwait(false));
        var outcome = _isLarge.Value ? null : await CompareSmallAsync().ConfigureAwait(false);
        outcome ??= await CompareLargeAsync().ConfigureAwait(false);
        _hasFailed = false;
        return outcome!.Value;

        async ValueTask<MirrorOutcome?> CompareSmallAsync()
        {
            try
            {
                return await CompareAsync(hasWritten, hasPermit: false, cancellation).ConfigureAwait(false);
            }
            catch (MirrorException error) when (error.IsTooLarge)
            {
                _isLarge = true;
                return null;
            }
        }

        async ValueTask<MirrorOutcome?> CompareLargeAsync()
        {
            using var permit = await scheduler.AcquireAsync(record.Url, cancellation).ConfigureAwait(false);
            try
            {
                return await CompareAsync(hasWritten, hasPermit: true, cancellation).ConfigureAwait(false);
            }
            finally
            {
                await mirror.ForgetAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>The view that a mirror holds.</summary>
    public static ViewKey KeyOf(MirrorRecord record) =>
        ViewKey.From(record.Application, record.Environment, [], [], "mirror");

    /// <returns>Null if the settings are large and need a permit. Nothing was written then.</returns>
    private async Task<MirrorOutcome?> CompareAsync(bool hasWritten, bool hasPermit, CancellationToken cancellation)
    {
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            // The mirror is read first. The state that is read after it is at least as new as any that a member has
            // written there. If the store still names a later release, somebody else has changed it, or this cluster
            // was restored from a backup. In both cases, what is published now is right.
            mirror.Limit = hasPermit ? ReadLimit.Full : ReadLimit.Small;
            var found = await mirror.ReadAsync(cancellation).ConfigureAwait(false);
            var wanted = await ResolveAsync(cancellation).ConfigureAwait(false);
            _isLarge = MirrorSize.IsLarge(found) || MirrorSize.IsLarge(wanted);
            if (_isLarge.Value && !hasPermit)
            {
                return null;
            }

            if (found is not null && found.Source != wanted.Source)
            {
                RequireConsent(found, wanted, hasWritten);
            }
            else if (found is not null && found.Revision == wanted.Revision && found.HasValuesOf(wanted))
            {
                return new(found.Revision, IsMended: false);
            }

            if (await mirror.TryReplaceAsync(wanted, cancellation).ConfigureAwait(false))
            {
                return new(wanted.Revision, found?.Revision >= wanted.Revision && found.Source == wanted.Source);
            }
        }

        throw new MirrorException(
            $"'{record.Key}' kept changing while it was written.",
            "Find out who else writes there."
        );
    }

    private ValueTask<MirroredSettings> ResolveAsync(CancellationToken cancellation) =>
        reader.ReadNewestAsync(record.Application, Settings, cancellation);

    private MirroredSettings Settings(ConfigSnapshot snapshot)
    {
        var key = KeyOf(record);
        var source = $"{identity}/{key.Application}/{key.Environment}";
        var view = snapshot.Get(snapshot.Select(new(key)));
        if (view.Settings.Count == 0)
        {
            throw new MirrorException(
                $"Nothing is published for {record.Application}/{record.Environment}; the mirror is not changed.",
                $"Publish settings ('concord config publish {record.Application}/{record.Environment} -m REASON'), "
                    + $"or remove the mirror."
            )
            {
                IsTransient = true,
            };
        }

        if (view.Access.HasSecretsOutside(key.Application))
        {
            // An import needs only the right to read, and a mirror reads with the rights of the server.
            throw new MirrorException(
                $"{record.Application}/{record.Environment} imports secrets; the mirror is not changed.",
                "Override those keys or remove the import. Only an application's own mirror gets its secrets."
            );
        }

        if (view.Secrets.Count > 0 && !record.WithSecrets)
        {
            // Without its password, a service would be worse off than with the release before.
            throw new MirrorException(
                $"{record.Application}/{record.Environment} has secrets; the mirror is not changed.",
                "Move them to a configuration with another name. "
                    + "Or add the mirror again with --with-secrets, which writes them there in clear text."
            );
        }

        if (record.Document is { } format)
        {
            return new(
                view.Revision,
                source,
                new Dictionary<string, string>
                {
                    [""] = ViewRenderer.Render(view, ConfigFormats.Parse(format, "document")),
                }
            );
        }

        if (record.Separator.Length > SeparatorCharactersMax)
        {
            throw new MirrorException(
                $"The separator has more than {SeparatorCharactersMax} characters; the mirror is not changed.",
                "Add the mirror again with a shorter --separator."
            );
        }

        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var setting in view.Settings)
        {
            var name = setting.Key.Replace(
                KeyText.Separator.ToString(CultureInfo.InvariantCulture),
                record.Separator,
                StringComparison.Ordinal
            );
            if (name.Length == 0)
            {
                // An empty name in a store means a whole document.
                throw new MirrorException(
                    "A setting at the top of the configuration has no name; the mirror is not changed.",
                    "Give the setting a name, and publish it."
                );
            }

            if (!values.TryAdd(name, setting.Value))
            {
                throw new MirrorException(
                    $"Two settings would both be '{name}' there; the mirror is not changed.",
                    "Add the mirror again with another --separator."
                );
            }
        }

        return new(view.Revision, source, values);
    }

    /// <summary>
    /// What somebody else has written is replaced only if a person has allowed it. Equal settings may be taken over
    /// from any writer except another Concord, because that would keep writing its releases.
    /// </summary>
    private void RequireConsent(MirroredSettings found, MirroredSettings wanted, bool hasWritten)
    {
        var isOurs = found.Source.StartsWith(identity + "/", StringComparison.Ordinal);

        // A mirror replaces another one only once. Otherwise two mirrors that may both replace would overwrite each
        // other forever.
        var mayReplace = record.Replaces && (!hasWritten || found.Source.Length == 0);
        if (mayReplace || (found.HasValuesOf(wanted) && (isOurs || found.Source.Length == 0)))
        {
            return;
        }

        HasYielded = !isOurs && found.Source.Length > 0;
        var owner = found.Source[(found.Source.IndexOf('/', StringComparison.Ordinal) + 1)..];
        throw found.Source.Length == 0
            ? new MirrorException(
                $"'{record.Key}' holds {found.Values.Count} settings that Concord did not write.",
                "Choose another --store-key. Or import them first if they are needed ('concord config import'), "
                    + "and add the mirror again with --replace."
            )
            : new MirrorException(
                $"'{record.Key}' is the mirror of {owner}{(isOurs ? "" : " in another Concord")}.",
                "Choose another --store-key. "
                    + "Or remove that mirror if it is not needed, and add this one again with --replace."
            );
    }
}
