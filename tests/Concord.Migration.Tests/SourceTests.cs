using System.Text;
using System.Text.Json;
using Concord.Documents.Formats;
using Concord.Migration.Model;
using Concord.Migration.Planning;

namespace Concord.Tests;

public sealed class SourceTests
{
    internal const string Manifests = """
        apiVersion: v1
        kind: List
        items:
        - {kind: ConfigMap, metadata: {name: common}, data: {Db__Host: common, Zone: eu}}
        - {kind: ConfigMap, metadata: {name: files}, data: {appsettings.json: '{"Db": {"Host": "file", "Pool": 5}}'}}
        - {kind: Secret, metadata: {name: db}, data: {pass: aHVudGVy, store: /w==}}
        - {kind: Service, metadata: {name: orders}}
        - {kind: Pod, metadata: {name: billing}, spec: {containers: [{envFrom: [{configMapRef: {name: common}}]}]}}
        ---
        kind: Deployment
        metadata: {name: orders, namespace: shop-prod}
        spec:
          template:
            spec:
              volumes: [{name: v, configMap: {name: files}}]
              containers:
              - volumeMounts: [{name: v}]
                envFrom: [{configMapRef: {name: common}}]
                env:
                - {name: P, valueFrom: {secretKeyRef: {name: db, key: pass}}}
                - {name: Url, value: $(P)@$(Zone)}
        """;

    internal const string KvSet = """
        {"items": [
          {"key": "Db:Password", "value": "dev", "label": null},
          {"key": "Hosts", "value": "[\"a\", \"b\"]", "content_type": "application/json"},
          {"key": "Hosts:0", "value": "c", "label": "Production"},
          {"key": "Db:Password", "value": "{\"uri\": \"U\"}", "label": "Production",
           "content_type": "application/vnd.microsoft.appconfig.keyvaultref+json;charset=utf-8"},
          {"key": ".appconfig.featureflag/Beta",
           "value": "{\"enabled\": true, \"conditions\": {\"client_filters\": [{\"name\": \"F\"}]}}"},
          {"key": ".appconfig.featureflag/Beta", "value": "{\"enabled\": true}", "label": "Production"}
        ]}
        """;

    [Fact]
    public void Nacos_has_applications_by_data_id_and_types_in_its_metadata()
    {
        var migrated = new Migrated(
            "nacos",
            new MigrationOptions { Shared = ["common"] },
            (".metadata.yml", "metadata:\n- {dataId: billing, group: DEFAULT_GROUP, type: properties}"),
            ("DEFAULT_GROUP/common-prod.yml", "a: common\nc: 1"),
            ("DEFAULT_GROUP/shop.yaml", "a: 1\nb: 1"),
            ("DEFAULT_GROUP/shop-prod.yaml", "b: 2"),
            ("DEFAULT_GROUP/billing", "rate 5"),
            ("DEFAULT_GROUP/flow.json", "[{\"count\": 50}]"),
            ("orders/limits.yaml", "n: 1")
        );

        Assert.Equal(("a=1 b=2 c=1", "rate=5"), (migrated["shop/prod"], migrated["billing/dev"]));
        Assert.Equal(("application=[{\"count\": 50}]", "n=1"), (migrated["flow/prod"], migrated["orders/prod/limits"]));
        Assert.Equal(("", ""), (migrated.Differences, migrated.LeftOut));
    }

    [Theory]
    [InlineData("application.properties", "Redis:Host = cache\nzip = ^\\d{5}$", @"Redis:Host=cache zip=^\d{5}$")]
    [InlineData("application.properties", "Log:Microsoft.Hosting = a\\nb", "Log:Microsoft.Hosting=a\nb")]
    [InlineData("orders+default+application.properties", """[{"key":""},{"key":"a.b","value":"5"}]""", "a:b=5")]
    [InlineData("orders+default+application.yml", """[{"key":"content","value":"a.b: 5"}]""", "a:b=5")]
    [InlineData("orders+default+application.properties", "#Persisted by DefaultConfig\na=h\\:80", "a=h:80")]
    public void Apollo_has_its_own_syntax(string file, string text, string expected) =>
        Assert.Equal(expected, new Migrated("apollo", (file, text))["orders/default"]);

    [Fact]
    public void Apollo_has_public_namespaces_and_clusters_that_replace_the_default_one()
    {
        var migrated = new Migrated(
            "apollo",
            ("infra+T.db.appnamespace.metadata", """{"name": "T.db", "appId": "infra", "isPublic": true}"""),
            ("ann/infra/PRO/infra+default+T.db.properties", "host=h\npool=1"),
            ("ann/infra/PRO/infra+EU+T.db.properties", "host=eu\npool=2"),
            ("ann/orders/PRO/orders+default+T.db.properties", "# why\npool=9"),
            ("ann/orders/PRO/orders+EU+T.db.properties", "[]"),
            ("ann/orders/PRO/orders+default+application.properties", "a=1\nb=1"),
            ("ann/orders/PRO/orders+EU+application.properties", "a=2")
        );

        Assert.Equal("host=eu pool=9", migrated["orders/prod/t.db@cluster=EU"]);
        Assert.Equal("# why\npool=9\n", migrated.At("orders/prod/t.db").Document.Content);
        Assert.Equal("orders/prod/application@cluster=EU b", migrated.Differences);
    }

    [Theory]
    [InlineData("config/orders,prod/data", "db:\n  port: 81", "db:port=81")]
    [InlineData("config/orders::prod/data", "db.port=81", "db:port=81")]
    [InlineData("config/orders-prod.yml", "db.port: 81", "db:port=81")]
    [InlineData("orders/appsettings.Production.json", """{"db": {"port": 81}}""", "db:port=81")]
    [InlineData("orders/prod", "a.b: on\nc: 010", "a.b=on c=010")]
    [InlineData("prod/orders/db/url", "Server=db", "db:url=Server=db")]
    [InlineData("orders/prod/config", """{"a": 1}""", "a=1")]
    public void Consul_has_documents_and_single_keys(string key, string value, string expected)
    {
        var migrated = new Migrated(
            "consul",
            ("kv.json", Dump(("config/orders/", ""), ("config/application/s", "1"), (key, value)))
        );

        Assert.Equal((expected + " s=1", "s=1"), (migrated["orders/prod"], migrated["orders/dev"]));
    }

    [Fact]
    public void Azure_has_labels_flags_and_references()
    {
        var migrated = new Migrated("azure", ("store.json", KvSet));

        Assert.Equal("Db:Password=@Microsoft.KeyVault(SecretUri=U) Hosts:0=c Hosts:1=b", migrated["orders/prod"]);
        Assert.Equal("Beta:conditions:client_filters= Beta:enabled=true Beta:id=Beta", migrated["orders/prod/flags"]);
        Assert.Equal("orders/prod/application Db:Password", migrated.Differences);
    }

    [Fact]
    public void Azure_has_settings_files_with_prefixes()
    {
        var migrated = new Migrated(
            "azure",
            new MigrationOptions { Applications = ["orders", "billing"] },
            ("all.json", """{"S": 1, "Orders:A": 2, "FeatureManagement": {"Beta": true}}"""),
            ("prod.json", """{"Billing": {"Key": {"uri": "https://x.vault.azure.net/secrets/k"}}}""")
        );

        Assert.Equal("A=2 S=1", migrated["orders/prod"]);
        Assert.Contains("Beta:enabled=true", migrated["billing/prod/flags"], StringComparison.Ordinal);
        Assert.Equal("billing/prod/application Key", migrated.Differences);
    }

    [Fact]
    public void Consul_has_prefixes_of_teams_and_profiles_as_folders()
    {
        var migrated = new Migrated(
            "consul",
            ("kv.json", Dump(("shop/config/a/default/data", "x: 1\ny: 1"), ("shop/config/a/eu/data", "x: 2\nz: 2")))
        );

        Assert.Equal(("x=1 y=1", "x=2 z=2"), (migrated["a/no-profile"], migrated["a/eu"]));
    }

    [Fact]
    public void Files_of_two_labels_are_never_merged()
    {
        var migrated = new Migrated("azure", ("dev.shop.yml", "a: 1"), ("perf.shop.yml", "b: 2"));

        Assert.Equal(("a=1", "b=2"), (migrated["orders/dev"], migrated["orders/perf"]));
        Assert.Throws<MigrationException>(static () => new Migrated("azure", ("eu.yml", "a: 1"), ("us.yml", "a: 2")));
    }

    [Fact]
    public void A_container_gets_its_files_then_its_variables()
    {
        var migrated = new Migrated("kubernetes", ("all.yaml", Manifests));

        Assert.Equal("Db:Host=common Db:Pool=5 P=hunter Url=hunter@eu Zone=eu", migrated["orders/prod"]);
        Assert.Equal("- common\n", migrated.At("billing/prod/imports").Document.Content);
        Assert.Equal(["P", "Url", "pass"], [.. migrated.At("orders/prod").Secrets, .. migrated.At("db/prod").Secrets]);
        Assert.Equal("all.yaml, Service orders; all.yaml, Secret db, store", migrated.LeftOut);
    }

    [Fact]
    public void A_variable_overrides_the_key_of_a_spring_file()
    {
        const string Pod = """
            {apiVersion: v1, kind: ConfigMap, metadata: {name: files}, data: {application.yml: 'db.max-size: 1'}}
            ---
            apiVersion: v1
            kind: Pod
            metadata: {name: orders}
            spec:
              volumes: [{name: v, configMap: {name: files}}]
              containers: [{volumeMounts: [{name: v}], env: [{name: DB_MAXSIZE, value: '2'}]}]
            """;

        Assert.Equal("DB_MAXSIZE=2 db:max-size=2", new Migrated("kubernetes", ("all.yaml", Pod))["orders/prod"]);
    }

    [Theory]
    [InlineData("a=2", "orders-dev.yml")]
    [InlineData("b=1", "orders-dev.yml", "orders.yml")]
    public void The_profiles_of_a_nacos_namespace_stay_in_it(string expected, params string[] files)
    {
        var migrated = new Migrated(
            "nacos",
            new MigrationOptions { Environment = "test" },
            [.. files.Zip(["a: 2", "b: 1"])]
        );

        Assert.Equal((expected, ""), (migrated["orders/test"], migrated["orders/dev"]));
    }

    [Fact]
    public void A_data_id_can_name_a_credential() =>
        Assert.Equal(
            ["application"],
            new Migrated("nacos", ("SEATA_GROUP/db.password", "x")).At("db.password/default").Credentials
        );

    [Fact]
    public void A_solution_gives_only_its_settings_files()
    {
        var migrated = new Migrated(
            "dotnet",
            ("src/api/Shop.Api.csproj", ""),
            ("src/api/appsettings.json", """{"A.B": 1}"""),
            ("src/api/bin/appsettings.json", "{"),
            ("src/api/bundleconfig.json", "[]")
        );

        Assert.Equal("A.B=1", migrated["shop-api/prod"]);
        Assert.Single(migrated.Plan.Documents);
    }

    [Fact]
    public void The_check_sees_the_layers_that_concord_has_already()
    {
        var source = new Migrated(
            "nacos",
            new MigrationOptions { Environment = "prod" },
            ("orders.yml", "a: 1")
        ).Source;
        var state = new TargetState { AcceptsForeignNames = true };
        state.Put(Migrated.PathOf("orders/default"), new(ConfigFormat.Yaml, "a: 0\ndebug: true"));

        var difference = Assert.Single(Planner.Plan(source, state).Differences);

        Assert.Equal(("debug", "true"), (difference.Key, difference.After));
    }

    internal static string Dump(params (string Key, string Value)[] pairs) =>
        JsonSerializer.Serialize(
            pairs.Select(static one => new
            {
                key = one.Key,
                flags = 0,
                value = Encoding.UTF8.GetBytes(one.Value),
            })
        );
}
