using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Concord.Cli;
using Concord.Cli.AccessFiles;
using Concord.Client.Approvals;
using Concord.Client.Configs;

namespace Concord.Tests.Cli;

public sealed class AccessFilesTests : TeamTest
{
    private const string AccessFile = "concord-access.yaml";
    private const string Export = "config export --all --access --to DIR";
    private const string Apply = "apply DIR -m files";
    private const string Prod = "shop/prod/application.properties";

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task An_export_changes_nothing_and_restores_everything(int seed)
    {
        await ReleaseAsync("platform/default", "a=1");
        Write(".jwks", Jwks());
        var random = new Random(seed);
        string[] roles = ["plain", "null", "größe:*#\"x", "empty"];
        await RunAsync("role add templated --template on-call --on shop-*");
        foreach (var role in roles)
        {
            await RunAsync($"role add {role}");
        }

        for (var i = 0; i < 24; i++)
        {
            var right = Pick("read", "edit", "publish", "read-secrets", "approve", "emergency", "owner");
            var target = Pick("shop", "shop/prod", "shop/default", "*", "*/dev", "shop-*/prod-*");
            var keys = Pick(
                "a",
                "a --prefix",
                "a --from-key",
                "a c",
                "00 --from-key --input hex",
                "ff0a --prefix --input hex",
                "0a22 c3 --input hex",
                "/concord/config/heads/shop/prod/ --prefix",
                "/concord/config/drafts/shop/ --prefix",
                "/concord/rights/v1/owner/shop/*",
                "/concord/registry/instances/shop/ --prefix",
                "/concord/registry/environments/prod/shop",
                "/concord/registry/maintenance/instances/shop- --prefix"
            );
            await RunAsync($"role grant-config {Pick(roles[..3])} {right} {target}");
            await RunAsync($"role grant {Pick(roles[..3])} {Pick("read", "write", "readwrite")} {keys}");
        }

        await RunAsync("config share platform --with shop-*");
        await RunAsync(
            "trust add pods --issuer https://id.example --audience a:b --claim a.B=null --claim sub=system:* "
                + "--role plain --role root --jwks-file DIR/.jwks"
        );
        await RunAsync(
            $"policy set */prod --approvals {random.Next(1, 3)} --approvers ann,role:plain --strategy canary "
                + $"--steps 5,zone:eu --bake {random.Next(1000, 99_000)}ms,manual --gate-timeout 15m --tolerate 7 "
                + "--freeze 2020-01-01..2020-01-02 --time-zone Europe/Berlin --allow-flag-off --refuse-lock-outs"
        );
        await RunAsync("policy set idle/dev --approvals 0");
        var token = await RunAsync("token create ci --role plain -o json");
        var before = await StateAsync();

        await RunAsync(Export);

        var exported = Read(AccessFile);
        Assert.DoesNotContain(JsonNode.Parse(token)!["token"]!.GetValue<string>(), exported, StringComparison.Ordinal);
        Assert.Equal("No changes.\n", await RunAsync("plan DIR --prune-access --exit-code"));
        Assert.Equal("No changes.\n", await RunAsync($"{Apply} --prune-access"));
        Write(AccessFile, "version: 1\nroles:\nshares:\ntrust:\npolicies:\n");
        await RunAsync($"{Apply} --prune-access");
        Assert.DoesNotMatch("plain", await RunAsync("role list"));
        Write(AccessFile, exported.ReplaceLineEndings("\r\n"));
        await RunAsync(Apply);
        Assert.Equal(before, await StateAsync());

        string Pick(params string[] choices) => choices[random.Next(choices.Length)];

        async Task<string> StateAsync()
        {
            var state = await RunAsync("policy list -o json") + await RunAsync("trust list -o json");
            foreach (var role in roles.Append("templated"))
            {
                state += await RunAsync($"role show {role} -o json");
            }

            return state + await RunAsync("config shares");
        }
    }

    [Fact]
    public void Any_text_of_a_trust_rule_is_read_as_it_was_written()
    {
        using var key = ECDsa.Create();
        using var authority = new CertificateRequest("CN=a", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UnixEpoch,
            DateTimeOffset.UnixEpoch.AddDays(1)
        );
        string[] parts =
        [
            "a",
            " ",
            "\n",
            "\r",
            "\t",
            "\0",
            "#",
            ": ",
            "*",
            "\"",
            "\\",
            "null",
            "-",
            "é",
            "😀",
            "\u2028",
        ];
        var random = new Random(7);
        for (var i = 0; i < 300; i++)
        {
            var rule = new Protocol.V1.JwtTrustRule
            {
                Name = "r",
                Issuer = Text(),
                Audience = Text(),
                Claims = { [Text()] = Text() },
                Roles = { Text() },
                KeysUrl = Text(),
                CertificateAuthority = i == 0 ? authority.ExportCertificatePem() : Text(),
            };
            Write(AccessFile, AccessWriter.Write(new() { Trust = new() { ["r"] = rule } }));

            Assert.Equal(rule, AccessReader.Read([PathOf(AccessFile)]).Trust!["r"]);
        }

        string Text() => string.Concat(random.GetItems(parts, random.Next(1, 6)));
    }

    [Theory]
    [InlineData("True", true)]
    [InlineData("TRUE", true)]
    [InlineData("False", false)]
    public async Task A_file_from_a_web_page_is_read_as_it_looks(string boolean, bool isOn)
    {
        var text =
            $"version: 1\npolicies:\n  shop/prod: \n    approvals: 1 # two people\n    refuse-lock-outs: {boolean}\n";
        Write(AccessFile, text.Replace(' ', '\u00a0'));

        var plan = await RunAsync("plan DIR");

        Assert.Contains("approvals: 1", plan, StringComparison.Ordinal);
        Assert.Equal(isOn, plan.Contains("refuse-lock-outs: true", StringComparison.Ordinal));
    }

    /// <summary>A field that the files do not know would be lost by an export.</summary>
    [Fact]
    public void The_files_know_every_field_of_a_policy()
    {
        var fields = typeof(PolicyEdit).GetProperties().Count(static one => one.Name is not ("Rollout" or "Force"));

        Assert.Equal(fields + typeof(RolloutSettings).GetProperties().Length, PolicyRules.Fields.Length);
    }

    [Theory]
    [InlineData("roles:", 1, "version: 1")]
    [InlineData("future: 1\nversion: 2", 2, "newer")]
    [InlineData("version: 1\nrole:", 2, "Did you mean 'roles'")]
    [InlineData("version: 1\nroles:\n  a:\n    configs: [raed shop]", 4, "Did you mean 'read'")]
    [InlineData("version: 1\nroles:\n  a:\n    configs: read shop", 4, "[a, b]")]
    [InlineData("version: 1\nroles:\n  a:\n    template: developer", 4, "Write both")]
    [InlineData("version: 1\nroles:\n  a:\n  a:", 4, "Merge")]
    [InlineData("version: 1\nroles:\n  a:\n    keys: [{access: read, from: b, to: a}]", 4, "greater")]
    [InlineData("version: 1\npolicies:\n  */prod:\n    approvals: 1", 3, "quotes")]
    [InlineData("version: 1\npolicies:\n  a/b:\n    approvals: 11", 4, "0 to 10")]
    [InlineData("version: 1\npolicies:\n  a/b:\n    refuse-lock-outs: yes", 4, "true, false")]
    [InlineData("version: 1\npolicies:\n  a/b:\n    freezes: [soon]", 4, "START..END")]
    public void A_mistake_gets_its_line_and_a_remedy(string text, int line, string remedy)
    {
        Write(AccessFile, text);

        var error = Assert.Throws<CommandException>(() => AccessReader.Read([PathOf(AccessFile)]));

        Assert.StartsWith($"{PathOf(AccessFile)}:{line}: ", error.Message, StringComparison.Ordinal);
        Assert.Contains(remedy, error.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_service_gets_its_template_and_loses_rights_only_when_asked()
    {
        await RunAsync("role add by-hand --template service --on shop/prod");
        Write(Prod, "a=1\n");
        WriteAccess("roles: {app: {template: service, on: shop/prod}}\nshares: {shop: [cart]}");

        Assert.Matches(@"role app  new\n  \+ configs: read shop/prod\n", await RunAsync("plan DIR --exit-code", 7));
        Assert.Matches("review cannot hold", await RunAsync($"{Apply} --review", 2));
        await RunAsync("role show app", 4);
        await RunAsync(Apply);
        Assert.Equal(await RunAsync("role show by-hand"), await RunAsync("role show app"));
        Assert.Matches("shop +cart|shop\tcart", await RunAsync("config shares"));

        WriteAccess("roles: {app: {configs: [read shop/prod]}}");
        Assert.Matches("No changes", await RunAsync($"{Apply} --prune"));
        Assert.Matches("loses 'read-secrets shop/prod'", await RunAsync($"{Apply} --prune-access"));
        Assert.DoesNotMatch("secrets|registry", await RunAsync("role show app"));
        Assert.Matches("cart", await RunAsync("config shares"));
    }

    [Fact]
    public async Task Settings_evade_neither_a_new_policy_nor_a_removed_one()
    {
        await ReleaseAsync("shop/prod", "a=1");
        await RunAsync(Export);
        Write(Prod, "a=2\n");
        WriteAccess("policies: {'*/prod': {approvals: 1}}");
        Assert.Matches("Not published yet", await RunAsync(Apply));

        WriteAccess("policies: {'*/prod': {strategy: canary}}");
        Assert.Matches("both stricter and weaker", await RunAsync(Apply, 2));
        WriteAccess("policies: {'*/prod': {}}");
        Assert.Matches("(?s)not applied.*wait for review.*fewer approvals", await RunAsync(Apply));
        Assert.Matches("\"approvals\": 1", await RunAsync("policy list -o json"));
        Assert.Equal("1", await ValueAsync("shop/prod", "a"));
    }

    [Fact]
    public async Task Removals_wait_for_a_rollout_of_the_applied_applications()
    {
        foreach (var target in (string[])["shop/prod", "other/prod"])
        {
            await ReleaseAsync(target, "a=1");
            await RunAsync($"config put {target} a=2");
            await RunAsync($"rollout start {target} -m x --bake manual");
        }

        await RunAsync("config share other --with shop");
        Write(Prod, "a=2\n");
        WriteAccess("shares:");

        Assert.Matches("(?s)not applied.*wait for rollout 2", await RunAsync($"{Apply} --prune-access"));
        Assert.Matches("shop", await RunAsync("config shares"));
        await RunAsync("rollout promote 2 --full");
        Assert.Matches("Applied: 1", await RunAsync($"{Apply} --prune-access"));
    }

    [Theory]
    [InlineData("shop:cart", "b", true)]
    [InlineData("shop:cart", "a, b", false)]
    [InlineData("bank:cart", "b", false)]
    public async Task A_new_trust_rule_that_takes_roles_from_clients_gets_a_warning(
        string sub,
        string roles,
        bool warns
    )
    {
        var issuer = $"issuer: i, jwks: '{Jwks().Trim()}'";
        WriteAccess($"roles: {{a: , b: }}\ntrust: {{all: {{{issuer}, claims: {{sub: 'shop:*'}}, roles: [a]}}}}");
        await RunAsync(Apply);
        WriteAccess($"trust: {{cart: {{{issuer}, claims: {{sub: '{sub}'}}, roles: [{roles}]}}}}");

        Assert.Equal(warns, (await RunAsync("plan DIR")).Contains("may lose a", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_freeze_that_was_set_by_hand_is_drift_until_the_files_have_had_it()
    {
        const string Freeze = "2000-01-01..2000-02-01";
        WriteAccess("policies: {shop/prod: {approvals: 1}}");
        await RunAsync(Apply);
        await RunAsync($"policy set shop/prod --freeze {Freeze}");

        Assert.Matches("drift: .*policy shop/prod.*: freezes", await RunAsync("plan DIR"));
        await RunAsync(Apply, 3);
        Assert.Matches(Freeze, await RunAsync("policy list"));

        WriteAccess($"policies: {{shop/prod: {{approvals: 2, freezes: [{Freeze}]}}}}");
        await RunAsync(Apply);
        WriteAccess("policies: {shop/prod: {approvals: 1}}");
        await RunAsync(Apply);
        Assert.DoesNotMatch(Freeze, await RunAsync("policy list"));
    }

    [Fact]
    public async Task A_freeze_that_was_lifted_by_hand_is_drift()
    {
        WriteAccess("policies: {shop/prod: {approvals: 1, freezes: [2000-01-01..2000-02-01]}}");
        await RunAsync(Apply);

        await RunAsync("policy set shop/prod --freeze none");

        Assert.Matches("drift: .*policy shop/prod.*: freezes", await RunAsync(Apply, 3));
    }

    [Fact]
    public async Task An_export_knows_a_policy_until_the_files_have_changed_it()
    {
        await RunAsync("policy set shop/prod --approvals 2");
        await RunAsync(Export);
        WriteAccess("policies: {shop/prod: {approvals: 1}}");
        await RunAsync(Apply);

        await RunAsync("policy set shop/prod --approvals 2");

        await RunAsync(Apply, 3);
        await RunAsync($"{Apply} --force");
        Assert.Equal("No changes.\n", await RunAsync("plan DIR"));
    }

    [Fact]
    public async Task A_trust_rule_that_was_replaced_by_hand_is_drift()
    {
        Write(".jwks", Jwks());
        await RunAsync("trust add pods --issuer i --claim sub=narrow --role r --jwks-file DIR/.jwks");
        WriteAccess($"trust: {{pods: {{issuer: i, claims: {{sub: '*'}}, roles: [r], jwks: '{Jwks().Trim()}'}}}}");

        Assert.Matches("drift: .*trust pods.*claims", await RunAsync(Apply, 3));
    }

    [Theory]
    [InlineData("--freeze", "22:00..06:00", "12:00..13:00")]
    [InlineData("--approvers", "ann", "bob")]
    public async Task A_list_of_a_policy_loses_an_entry_only_on_purpose(string option, string first, string second)
    {
        await RunAsync($"policy set shop/prod {option} {first}");

        Assert.Matches($"would remove {first}", await RunAsync($"policy set shop/prod {option} {second}", 3));

        Assert.Matches($"{first}, {second}", await RunAsync($"policy set shop/prod {option} {first},{second}"));
        Assert.DoesNotMatch(first, await RunAsync($"policy set shop/prod {option} {second} --force"));
        Assert.DoesNotMatch(second, await RunAsync($"policy set shop/prod {option} none"));
    }

    [Fact]
    public async Task A_failure_says_what_is_applied_and_a_repeat_finishes()
    {
        const string Files = "roles: {app: }\ntrust: {pods: {issuer: i, claims: {sub: a}, roles: [app], jwks: 'KEYS'}}";
        WriteAccess(Files);
        Assert.Matches(@"(?s)role app  new\ntrust pods  new  \(not applied\).*Applied: 1", await RunAsync(Apply, 2));

        WriteAccess(Files.Replace("KEYS", Jwks().Trim(), StringComparison.Ordinal));
        var change = JsonNode.Parse((await RunAsync($"{Apply} -o json")).Split("warning:")[0])!["access"]!["changes"]!;
        Assert.Equal("trust pods", Assert.Single(change.AsArray())!["subject"]!.GetValue<string>());
        Assert.True(change[0]!["applied"]!.GetValue<bool>());
    }

    [Fact]
    public async Task An_owner_manages_the_grants_on_its_applications_and_nothing_else()
    {
        await ReleaseAsync("shop/prod", "a=1");
        await RunAsync("role grant-config r owner shop");
        await RunAsync("role add app");
        await RunAsync("role grant-config app publish shop/prod");
        await RunAsync("role grant-config app read other");
        await RunAsync(Export, user: "alice");
        Assert.Equal("No changes.\n", await RunAsync("plan DIR --prune-access --exit-code", user: "alice"));

        WriteAccess("roles: {r: {configs: [owner shop]}, app: {configs: [read shop/prod, edit shop/dev]}}");
        await RunAsync($"{Apply} --prune-access", user: "alice");
        Assert.Equal("No changes.\n", await RunAsync("plan DIR --prune-access --exit-code", user: "alice"));
        Assert.Matches("(?s)^(?!.*publish).*other", await RunAsync("role show app"));

        WriteAccess("roles: {app: {configs: [edit shop, edit other]}}");
        Assert.Matches("Not compared", await RunAsync("plan DIR", user: "alice"));
        await RunAsync("plan DIR --exit-code", 6, "alice");
        await RunAsync(Apply, 6, "alice");
        Assert.Equal("No changes.\n", await RunAsync($"{Apply} --only settings", user: "alice"));
    }

    private static string Jwks()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var point = key.ExportParameters(false).Q;
        var (x, y) = (Base64Url.EncodeToString(point.X), Base64Url.EncodeToString(point.Y));
        return $$"""{"keys":[{"kty":"EC","crv":"P-256","x":"{{x}}","y":"{{y}}"}]}""" + "\n";
    }

    private void WriteAccess(string sections) => Write(AccessFile, $"version: 1\n{sections}\n");
}
