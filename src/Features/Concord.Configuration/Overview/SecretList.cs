using Concord.Configuration.Drafts;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Secret = Concord.Protocol.V1.ListSecretsResponse.Types.Secret;

namespace Concord.Configuration.Overview;

/// <summary>The secrets of the published configurations that the caller may read. It decrypts nothing.</summary>
internal static class SecretList
{
    public static ListSecretsResponse Of(ConfigState state, ListSecretsRequest request)
    {
        var all = state
            .AllHeads()
            .Where(head => request.Application.Length == 0 || head.Path.Application == request.Application)
            .Where(head => request.Environment.Length == 0 || Reach.AreSame(head.Path.Environment, request.Environment))
            .Where(head => string.CompareOrdinal(head.Path.Text, request.After) > 0 && state.Rights.MayRead(head.Path))
            .OrderBy(static head => head.Path.Text, StringComparer.Ordinal)
            .Where(head => !head.Removed && SecretMask.IsIn(state.Document(head)?.Content));
        var (heads, next) = new Page(OverviewFields.Limit(request.Limit, 100, 500), "").Of(all, static head =>
            head.Path.Text
        );
        var ages = new SecretAges(state, new(state));
        var secrets =
            from head in heads
            from setting in SecretSealer.SecretsOf(head.Path, state.Document(head))
            let since = ages.Of(head, setting.Value.Text) ?? new() { MayBeOlder = true }
            where request.BeforeUnixMs == 0 || since.MayBeOlder || since.TimeUnixMs < request.BeforeUnixMs
            select new Secret
            {
                Id = Delivery.Messages.Id(head.Path),
                Key = setting.Key,
                Set = since,
            };
        return new() { Secrets = { secrets }, Next = next };
    }
}
