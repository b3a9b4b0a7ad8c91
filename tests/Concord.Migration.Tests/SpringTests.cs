using System.Text;
using Concord.Documents.Formats;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Planning;
using Concord.Migration.Sources;

namespace Concord.Tests;

public sealed class SpringTests
{
    private const string On = "\n---\nspring.config.activate.on-profile: ";

    [Theory]
    [InlineData("db: {host: local}", "db.host: live", "db:host=live")]
    [InlineData("a: ${DB_HOST:db}", "b: $${a}", "a=${DB_HOST:db} b=$${a}")]
    [InlineData("levels: {'[com.shop]': info, x: 1}", "levels[com.shop]: debug", "levels:com.shop=debug levels:x=1")]
    [InlineData("max-size: 1", "maxSize: 2", "max-size=2 maxSize=2")]
    [InlineData("my-hosts: [a, b]", "myHosts[0]: c", "my-hosts:0=c myHosts:0=c")]
    [InlineData("hosts: [a, b]", "hosts: c,d", "hosts=c,d")]
    [InlineData("pages[404]: a", "pages[500]: b", "pages:404=a pages:500=b")]
    [InlineData("level.org: warn", "level.org.hibernate: debug", "level:org=warn level:org:hibernate=debug")]
    [InlineData("db: {host: h}", "db:\n#  host: x", "db:host=h")]
    [InlineData("a: off\nb: 'off'\nc: 010\nd: 1_000\ne: 1:30", "", "a=false b=off c=8 d=1000 e=90")]
    [InlineData("a: &a {x: 1, y: 1}\nb: {y: 2, <<: *a}", "", "a:x=1 a:y=1 b:x=1 b:y=2")]
    [InlineData("a: 0" + On + "prod\na: 1\n---\na: 2", "", "a=2")]
    [InlineData("a: 0" + On + "'!dev & (prod | eu)'\na: 1" + On + "'!prod'\nb: 1", "", "a=1")]
    [InlineData("a: 0\n---\nspring.profiles: dev, prod\na: 1", "", "a=1")]
    public void A_profile_overrides_by_the_rules_of_spring(string main, string prod, string expected)
    {
        var migrated = new Migrated("spring", ("orders.yml", main), ("orders-prod.yml", prod));

        Assert.Equal((expected, ""), (migrated["orders/prod"], migrated.Differences));
    }

    [Fact]
    public void An_environment_with_only_shared_settings_is_published_if_the_service_has_no_defaults()
    {
        var migrated = new Migrated(
            "spring",
            ("application.yml", "a: 1"),
            ("application-prod.yml", "a: 2"),
            ("orders-dev.yml", "b: 1"),
            ("billing.yml", "c: 1")
        );

        Assert.Equal(
            ["orders/prod/imports"],
            migrated
                .Plan.Documents.Select(static one => one.Path.Text)
                .Where(static path => path.EndsWith("prod/imports", StringComparison.Ordinal))
        );
    }

    [Fact]
    public void A_shared_profile_wins_over_the_main_file_of_a_service()
    {
        var migrated = new Migrated(
            "spring",
            ("application.yml", "a: 1\nb: 1\nc: 1\nd: 1"),
            ("orders.yml", "b: 2\nc: 2\nd: 2" + On + "prod\nc: inner"),
            ("application-prod.yml", "c: 3\nd: 3"),
            ("orders-prod.yml", "d: 4"),
            ("orders-prod.properties", "d=twice\nd=5\n#---\nspring.config.activate.on-profile=eu\nd=6")
        );

        Assert.Equal("a=1 b=2 c=3 d=5", migrated["orders/prod"]);
        Assert.Equal("a=1 b=2 c=2 d=2", migrated["orders/dev"]);
        Assert.Equal("orders-prod.properties (document 2)", migrated.LeftOut);
    }

    [Theory]
    [InlineData("orders.properties", "%prod.db.host=live\n%dev,test.db.host=lab\ndb.host=local\n")]
    [InlineData("orders.yml", "db: {host: local}\n'%prod': {db: {host: live}}\n'%dev,test.db.host': lab\n")]
    public void The_profiles_of_quarkus_reach_their_environments_and_old_clients_keep_the_file(string name, string text)
    {
        var migrated = new Migrated("spring", (name, text));

        Assert.Equal(
            ("db:host=local", "db:host=live", "db:host=lab", ""),
            (migrated["orders/default"], migrated["orders/prod"], migrated["orders/test"], migrated.Differences)
        );
        Assert.Equal(text, new ClientCheck(migrated.State).Text(Assert.Single(migrated.Plan.Names)));
    }

    [Fact]
    public void The_profile_default_reaches_no_other_environment()
    {
        var migrated = new Migrated("spring", ("orders.yml", "k: 1" + On + "default\nlocal: 1" + On + "eu\nport: 81"));

        Assert.Equal(("k=1 port=81", "k=1 local=1"), (migrated["orders/eu"], migrated["orders/no-profile"]));
    }

    [Fact]
    public void A_profile_that_may_be_combined_gets_a_note()
    {
        var migrated = new Migrated("spring", ("orders.yml", "k: 1" + On + "prod" + On + "mysql"));

        Assert.Equal("mysql", Assert.Single(migrated.Plan.Notes).Source);
    }

    [Fact]
    public void A_name_that_may_have_a_longer_profile_gets_a_note()
    {
        var migrated = new Migrated("spring", ("orders.yml", "k: 1"), ("orders-eu-prod.yml", "k: 2"));

        Assert.EndsWith("--profile eu-prod", Assert.Single(migrated.Plan.Notes).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_name_that_may_be_a_profile_is_a_difference() =>
        Assert.Equal(
            "orders-st ",
            new Migrated("spring", ("orders.yml", "k: 1"), ("orders-st.yml", "k: 2")).Differences
        );

    [Fact]
    public void A_file_that_a_setting_names_is_kept() =>
        Assert.Equal(
            "README.md",
            new Migrated("spring", ("orders.yml", "rules: ${URL}/a.mvel"), ("a.mvel", "1"), ("README.md", "")).LeftOut
        );

    [Fact]
    public void A_suffix_that_most_applications_have_is_a_profile()
    {
        var migrated = new Migrated(
            "spring",
            ("a-dev.yml", "k: 1"),
            ("a-st.yml", "k: 2"),
            ("b.yml", "k: 3"),
            ("b-st.yml", "k: 4")
        );

        Assert.Equal(("k=2", "k=4", ""), (migrated["a/st"], migrated["b/st"], migrated.Differences));
    }

    [Theory]
    [InlineData("a: ENC[AES256_GCM,data:AA==,type:str]", "orders/default/application a")]
    [InlineData("a: 1", "")]
    public void A_value_that_sops_has_encrypted_is_a_difference(string text, string expected) =>
        Assert.Equal(expected, new Migrated("spring", ("orders.yml", text)).Differences);

    [Fact]
    public void A_repeated_property_keeps_its_first_position_and_its_last_value() =>
        Assert.Equal(
            "a=3\nb=2\n\n",
            new Migrated("spring", ("orders.properties", "a=1\nb=2\na=3\n")).At("orders/default").Document.Content
        );

    [Fact]
    public void The_default_of_a_placeholder_can_be_a_credential() =>
        Assert.Equal(
            ["token"],
            new Migrated("spring", ("orders.yml", "token: ${T:x}\npassword: ${P}")).At("orders/default").Credentials
        );

    [Fact]
    public void Groups_and_combinations_bring_their_profiles()
    {
        var migrated = new Migrated(
            "spring",
            new MigrationOptions { Profiles = ["prod,eu"] },
            ("orders.yml", "spring.profiles.group.prod: db"),
            ("orders-prod.yml", "a: prod"),
            ("orders-db.yml", "a: db\nb: db"),
            ("orders-eu.yml", "b: eu")
        );

        Assert.StartsWith("a=db b=db ", migrated["orders/prod"], StringComparison.Ordinal);
        Assert.StartsWith("a=db b=eu ", migrated["orders/prod.eu"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("orders-report.yml", "orders-report/default")]
    [InlineData("orders-report-production.yml", "orders-report/prod")]
    [InlineData("billing/application-dev.yml", "billing/dev")]
    [InlineData("billing-dev-local.yml", "billing/dev-local")]
    [InlineData("dev/billing.yml", "billing/dev")]
    [InlineData("gateway.yml", "gateway-app/default")]
    public void A_file_finds_its_service(string file, string path)
    {
        var migrated = new Migrated("spring", ("application.yml", "s: 1"), ("orders.yml", "o: 1"), (file, "a: 1"));

        Assert.Equal(("a=1 s=1", "o=1 s=1"), (migrated[path], migrated["orders/dev"]));
    }

    [Fact]
    public void A_value_that_is_copied_into_a_file_with_comments_keeps_its_type()
    {
        var files = new ServiceFiles("orders", "application", "default");
        files.AddFile("prod.json", "Production", new(ConfigFormat.Json, """{"To": [{"Path": "b"}]} // why"""));

        var plan = files.Plan(new(ConfigFormat.Json, """{"To": [{"Path": "a", "Port": 1, "Tls": false}]}"""));

        Assert.Equal(
            """{"To": [{"Path": "b", "Port": 1, "Tls": false}]} // why""",
            Assert.Single(plan.Documents).Document.Content
        );
    }

    [Fact]
    public void An_import_of_one_application_leaves_out_its_sibling()
    {
        var set = SpringReader.ReadApplication(
            [
                File("orders.yml", "k: 1"),
                File("orders-eu-prod.yml", "k: 2"),
                File("orders-report.yml", "k: 2" + On + "dev"),
            ],
            "orders"
        );

        Assert.Equal(["default", "eu-prod"], set.Views.Select(static view => view.Path.Environment));
        Assert.Equal("orders-report.yml", Assert.Single(set.LeftOut).Source);

        static ExportFile File(string name, string text) => new(name, () => Encoding.UTF8.GetBytes(text));
    }

    [Fact]
    public void Comments_survive()
    {
        var migrated = new Migrated(
            "spring",
            ("orders.yml", "# why\nb:   1\na: 2" + On + "dev\nb: 2 # because\ndb.host: x\n")
        );

        Assert.Equal("# why\nb:   1\na: 2\n", migrated.At("orders/default").Document.Content);
        Assert.Contains("b: 2 # because", migrated.At("orders/dev").Document.Content, StringComparison.Ordinal);
    }

    [Fact]
    public void Without_foreign_names_comments_move_with_their_keys() =>
        Assert.Equal(
            "# one\na: 1\n# two\n\"a:b\": 2\n",
            Planner
                .Plan(new Migrated("spring", ("orders.yml", "# one\na: 1\na.b: 2 # two")).Source, new())
                .Documents[0]
                .Document.Content
        );

    [Fact]
    public void What_cannot_be_kept_is_reported_without_credentials()
    {
        var migrated = new Migrated("spring", ("orders.yml", "key: '{cipher}0a'\nPassword: one\npassword: two"));

        Assert.Equal("orders/default/application key, orders/default/application Password", migrated.Differences);
        Assert.Equal(
            ("(secret)", "(secret)"),
            (migrated.Plan.Differences[1].Before, migrated.Plan.Differences[1].After)
        );
        Assert.Equal(["password"], migrated.At("orders/default/application@concord.section=copies").Credentials);
        Assert.Equal(["application"], migrated.At("orders/default/application@concord.section=1+").Credentials);
    }
}
