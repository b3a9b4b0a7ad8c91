using Concord.Tests.Client;
using Concord.Tests.Redis;
using Concord.Tests.Rules;

namespace Concord.IntegrationTests;

[SystemTest]
[LinuxOnly("its shell scripts")]
public sealed class DevCommandTests : IAsyncLifetime
{
    private const string Dev = "concord dev shop/dev";

    /// <summary>The programs of samples/Polyglot. They name shop/prod, and print a line for each change.</summary>
    private static readonly Dictionary<string, Language> Languages = new()
    {
        ["go"] = new("./gateway-go", "gateway", "get 3 retries"),
        ["java"] = new("java -cp 'classes:lib/*' Billing", "billing", "take 20 s"),
        ["node"] = new("node web.mjs", "web", "is dark"),
        ["python"] = new("\"${PYTHON:-python3}\" worker.py", "worker", "of 100"),
    };

    private readonly DeveloperMachine _machine = new();

    public async ValueTask InitializeAsync()
    {
        Programs.Require("git", "git");
        await _machine.StartAsync();
    }

    public ValueTask DisposeAsync() => _machine.DisposeAsync();

    [Fact]
    public async Task A_service_in_each_language_gets_settings_flags_and_services_and_stays_unknown_to_the_cluster()
    {
        var (languages, missing) = await OtherLanguagesTests.InstalledAsync();
        var sample = Repository.PathOf("samples/Polyglot");
        await _machine.DeveloperAsync(
            $"'{Repository.PathOf("clients/install")}' . '{sample}'/{{gateway.go,Billing.java,web.mjs,worker.py}}"
        );
        const string Orders = "Concord__Registration__Service=orders Concord__Registration__Version";
        const string Listen = "--urls http://127.0.0.1:0";
        await DeveloperMachine.UrlOfAsync(
            _machine.Start($"{Orders}=shared Concord__Environment=dev {Built.Echo} {Listen}", _machine.AsRoot)
        );
        List<(Language Language, TestProcess Process, string Url)> services = [];
        foreach (var language in languages.Select(static name => Languages[name]))
        {
            var process = _machine.Start($"{Dev} -- {language.Command} 0 orders");
            services.Add((language, process, await DeveloperMachine.UrlOfAsync(process)));
        }

        var checkout = await DeveloperMachine.UrlOfAsync(
            _machine.Start($"{Dev} --no-variables -- {Built.Checkout} {Listen}")
        );
        await AllCallAsync("version=shared");

        // The developer's own instance takes the calls of all these programs.
        var own = _machine.Start($"{Orders}=own {Dev} --set Greeting=mine -- {Built.Echo} {Listen}");
        var greeting = $"{await DeveloperMachine.UrlOfAsync(own)}/greeting";
        await _machine.UntilAnswerAsync(greeting, "mine");
        await AllCallAsync("version=own");

        _machine.Save("retries: 3\ntimeout: 20s\ntheme: dark\nbatch: 100\nflags/express: on\n");
        foreach (var (language, process, url) in services)
        {
            await ShowsAsync(process, language.Local);
            await _machine.UntilAnswerAsync(url, "(express)");
            Assert.Contains(url, await ShowAsync(language.Service), StringComparison.Ordinal);
        }

        // Releases arrive below the local values. Nobody waits for the developer's programs, or knows of them.
        await _machine.RootAsync(
            """
            concord config put shop/dev retries=4 timeout=30s batch=200 spool=/
            concord config publish shop/dev -m second --wait
            """
        );
        foreach (var (language, process, _) in services)
        {
            await Wait.UntilAsync(() => process.Output.AsSpan().Count(language.Local) == 2, "the release arrives");
            Assert.DoesNotContain("Restarting", process.Output, StringComparison.Ordinal);
        }

        var known = await _machine.RootAsync(
            """
            concord config instances shop -o json | grep -c '"host"' || true
            concord kv get / --prefix | grep -ac 'gateway\|billing\|worker\|mine\|"own"' || true
            """
        );
        Assert.Equal("0\n0\n", known);

        await own.TerminateAsync();
        await AllCallAsync("version=shared");
        Assert.SkipWhen(missing.Length > 0, string.Join("; ", missing));

        Task AllCallAsync(string part) =>
            Task.WhenAll(
                services
                    .Select(static one => $"{one.Url}/next")
                    .Append($"{checkout}/checkout/tea")
                    .Select(url => _machine.UntilAnswerAsync(url, part))
            );

        Task<string> ShowAsync(string service) => _machine.DeveloperAsync($"{Dev} -- concord service show {service}");
    }

    [Fact]
    public async Task A_saved_file_reaches_dotnet_without_a_restart_and_a_broken_one_changes_nothing()
    {
        var echo = _machine.Start($"{Dev} -- {Built.Echo} --urls http://127.0.0.1:0");
        var greeting = $"{await DeveloperMachine.UrlOfAsync(echo)}/greeting";
        await _machine.UntilAnswerAsync(greeting, "shared");

        _machine.Save("Greeting: mine\n");
        await _machine.UntilAnswerAsync(greeting, "mine");
        _machine.Save("Greeting: [broken\n");
        await ShowsAsync(echo, "concord.local.yaml, line 2");
        await _machine.UntilAnswerAsync(greeting, "mine");
        Assert.DoesNotContain(
            "concord.local",
            await _machine.DeveloperAsync("git status -s"),
            StringComparison.Ordinal
        );

        File.Delete(_machine.Folder["concord.local.yaml"]);
        await _machine.RootAsync("concord config put shop/dev Greeting=new; concord config publish shop/dev -m new");
        await _machine.UntilAnswerAsync(greeting, "new");
    }

    [Fact]
    public async Task Only_an_own_edit_restarts_a_program_with_plain_variables_unless_releases_are_wanted()
    {
        const string Program = "sh -c 'echo \"has $Greeting $batch\"; exec sleep 600'";
        var job = _machine.Start($"{Dev} -- {Program}");
        var server = _machine.Start($"{Dev} --restart -- {Program}");
        await Task.WhenAll(ShowsAsync(job, "has shared 50"), ShowsAsync(server, "has shared 50"));

        await _machine.RootAsync("concord config put shop/dev batch=60; concord config publish shop/dev -m more");
        await Task.WhenAll(ShowsAsync(job, "gets it at its next start"), ShowsAsync(server, "has shared 60"));
        _machine.Save("Greeting: mine");

        await Task.WhenAll(ShowsAsync(job, "has mine 60"), ShowsAsync(server, "has mine 60"));
        Assert.DoesNotContain("has shared 60", job.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_program_gets_neither_the_persons_credentials_nor_other_rights_and_nobody_else_is_served()
    {
        Programs.Require("curl", "curl");
        File.WriteAllText(
            _machine.Folder["program"],
            """
            echo "user: $CONCORD_USER"
            poll="$CONCORD_ENDPOINTS/v1/apps/shop/prod/effective/poll"
            curl -s -X POST "$poll" -H "Authorization: Bearer $CONCORD_TOKEN"
            curl -s -X POST "$poll" -H "Authorization: Bearer concord_other" -o /dev/null -w 'other: %{http_code}\n'
            CONCORD_TOKEN=concord_other concord config get shop/dev || echo "other over gRPC: $?"
            concord kv put key value
            exit 9
            """
        );

        var output = await _machine.RootAsync($"XDG_CONFIG_HOME=$PWD/root {Dev} -- sh program || echo \"exit: $?\"");

        Assert.All(
            ["user: \n", "\"Greeting\":\"shared\"", "other: 403", "but not /etcdserverpb.KV/Put", "exit: 9"],
            part => Assert.Contains(part, output, StringComparison.Ordinal)
        );
        Assert.Contains("other over gRPC: 6", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task After_a_logout_the_command_says_that_it_must_be_started_again()
    {
        var job = _machine.Start($"{Dev} -- sh -c 'echo started; exec sleep 600'");
        await ShowsAsync(job, "started");

        await _machine.DeveloperAsync("concord logout");

        await ShowsAsync(job, "Then start 'concord dev' again.");
    }

    private static Task<string> ShowsAsync(TestProcess process, string part) =>
        process.WaitForLineAsync(line => line.Contains(part, StringComparison.Ordinal));

    /// <param name="Local">What it prints for the values of the local file.</param>
    private sealed record Language(string Command, string Service, string Local);
}
