using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Protocol.V1;

namespace Concord.Configuration.Sharing;

/// <summary>Lets the owners of an application share it with importers. <see cref="ViewAccess"/> has the rule.</summary>
/// <param name="server">The store with the rights of the server. An owner may have none on the importers.</param>
public sealed class ConfigShares(ConfigStore store, ConfigStore server, FleetInstances fleet)
{
    /// <summary>A read may compare its importer with each of them.</summary>
    private const int PatternsMax = 200;

    /// <summary>About five thousand usual shares. Each change writes them all.</summary>
    private const int BytesMax = 512 << 10;

    /// <summary>The shares of applications that the caller may read, and those with such applications.</summary>
    /// <param name="application">Empty for all.</param>
    public Task<List<Share>> ListAsync(string application, CancellationToken cancellation)
    {
        application = application.Length == 0 ? "" : ConfigNames.Application(application, "application");
        return store.ReadAsync(List, cancellation);

        List<Share> List(ConfigState state)
        {
            var readable = new Lazy<List<string>>(() => [.. state.VisibleApplications()]);
            return
            [
                .. from share in Shares.Stored(state.Store).All
                where application.Length == 0 || share.Application == application
                let isOwn = state.Rights.MayReadSome(share.Application, null)
                where isOwn || MatchesReadable(share)
                select isOwn ? share : share with { Author = "" },
            ];

            bool MatchesReadable(Share share)
            {
                state.Checkpoint();
                return readable.Value.Exists(name => NamePattern.Matches(share.With, name));
            }
        }
    }

    /// <summary>Adds a share, or removes it.</summary>
    public async Task<SetShareResponse> SetAsync(SetShareRequest request, CancellationToken cancellation)
    {
        var share = new Share(
            ConfigNames.Application(request.Application, "application"),
            PatternOf(request.With),
            store.ActorOf(request.Author).Author,
            store.Time.GetUtcNow().ToUnixTimeMilliseconds()
        );
        IReadOnlyList<ConnectedInstance> instances = [];
        IReadOnlyList<string> silent = [];
        if (!request.Shared && store.View().Auth.IsEnabled)
        {
            // Only an owner may make all members list their instances.
            await store.ReadAsync(state => Authorize(state, share), cancellation);
            store.Context?.ReleasePermit();
            (instances, silent) = await fleet.ListAsync(server, null, null, cancellation);
        }

        UpdateOptions options = new("The shares", ConfigLimits.PublishAttempts, WorkClass.ConfigEdit, request.DryRun);
        return (await store.UpdateAsync(options, Plan, cancellation)).Result;

        Update<SetShareResponse> Plan(ConfigState state)
        {
            var required = Authorize(state, share);
            var before = Shares.Stored(state.Store);
            var after = request.Shared ? Add(state, before, share) : Remove(before, share);
            var effect = new ShareEffect(state, share.Application, before, after).Describe(instances);
            effect.Changed = !ReferenceEquals(before, after);
            effect.Silent.Add(silent);
            var transaction = new TransactionOperation([Unchanged.In(state.Store, Shares.Key)], [after.ToPut()], []);
            return new(effect, effect.Changed ? transaction : null, [required])
            {
                Audit = new AuditEvent(request.Shared ? "config.share" : "config.unshare", share.Application)
                {
                    Author = share.Author,
                    Detail = $"with {share.With}",
                },

                // A full store must not keep an application open.
                Quota = request.Shared ? QuotaRule.Enforced : QuotaRule.Exempt,
            };
        }
    }

    /// <summary>A share opens each environment to its own readers, so it needs an owner of all of them.</summary>
    private static Mvcc.Auth.RequiredRight Authorize(ConfigState state, Share share) =>
        state.Rights.ToUse(ConfigurationRight.Owner, share.Application, NamePattern.Any);

    private static string PatternOf(string text) =>
        text.ToLowerInvariant() is { Length: <= ConfigLimits.ApplicationCharacters } pattern
        && ConfigNames.IsName(pattern.Replace('*', 'x'))
            ? pattern
            : throw Refusal.Invalid(
                $"'{ConfigNames.Shorten(text)}' does not name applications.",
                "with",
                "Name the importer without an environment. A * stands for any characters, as in 'shop-*'."
            );

    private static bool IsSame(Share one, Share other) =>
        (one.Application, one.With) == (other.Application, other.With);

    private static Shares Add(ConfigState state, Shares shares, Share share)
    {
        Existence.RequireApplication(state, share.Application, "");
        if (shares.All.Any(one => IsSame(one, share)))
        {
            return shares;
        }

        var next = new Shares([
            .. shares
                .All.Append(share)
                .OrderBy(static one => one.Application, StringComparer.Ordinal)
                .ThenBy(static one => one.With, StringComparer.Ordinal),
        ]);
        return
            next.All.Count(one => one.Application == share.Application) <= PatternsMax
            && next.ToPut().Value.Length <= BytesMax
            ? next
            : throw Refusal.Of(
                ConfigErrorCode.TooLarge,
                "There are too many shares.",
                "Combine them with patterns such as 'shop-*'.",
                "with"
            );
    }

    private static Shares Remove(Shares shares, Share share)
    {
        if (shares.All.Any(one => IsSame(one, share)))
        {
            return new([.. shares.All.Where(one => !IsSame(one, share))]);
        }

        List<string> patterns =
        [
            .. shares.All.Where(one => one.Application == share.Application).Select(static one => $"'{one.With}'"),
        ];
        throw Refusal.Of(
            ConfigErrorCode.UnknownShare,
            $"{share.Application} has no share with '{share.With}'.",
            patterns.Count == 0
                ? "See 'concord config shares'."
                : $"Name a pattern as it was shared: {Refusal.Some(patterns)}.",
            "with"
        );
    }
}
