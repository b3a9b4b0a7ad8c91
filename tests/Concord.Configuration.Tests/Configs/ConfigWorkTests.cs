using System.Runtime.CompilerServices;
using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Store;
using Concord.Tests.Client;
using Google.Protobuf;

namespace Concord.Tests.Configs;

/// <summary>One call for configurations must not take all memory, or keep other users waiting.</summary>
public sealed class ConfigWorkTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [ResourceTest]
    [Theory]
    [InlineData("toml", "a=[", "1,", "]", "names, values, signs")]
    [InlineData("toml", "a=1", "#\n", "", "names, values, signs")]
    [InlineData("yaml", "a: [", "1,", "]", "groups and values")]
    public void A_dense_document_is_refused_before_its_tree_is_made(
        string format,
        string start,
        string part,
        string end,
        string reason
    )
    {
        var document = ConfigDocument.From(ConfigFormats.Parse(format, ""), start + Repeat(part, 260_000) + end);

        var error = Assert.Throws<ConfigException>(() => document.Parse("application", isNew: true)).Error;

        Assert.Equal(ConfigErrorCode.TooLarge, error.Code);
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a=1\n", "=\n")]
    [InlineData("a=1\nb=\"", "\\q")]
    public void A_TOML_document_is_not_read_beyond_very_many_errors(string start, string part)
    {
        var document = ConfigDocument.From(ConfigFormat.Toml, start + Repeat(part, 260_000));

        var before = GC.GetAllocatedBytesForCurrentThread();
        var error = Assert.Throws<ConfigException>(() => document.Parse("application", isNew: true)).Error;

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 30 << 20);
        Assert.Equal((ConfigErrorCode.MalformedDocument, 2), (error.Code, error.Line));
    }

    [ResourceTest]
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_queued_request_keeps_no_state_of_the_store(bool isToServe)
    {
        await using var centre = new ConfigCentre();
        await centre.WriteAsync("k"u8.ToArray(), default);
        var work = isToServe ? WorkClass.ConfigRead : WorkClass.ConfigEdit;
        using var permit = centre.Admission.Scheduler(work with { Concurrency = 1 }).TryAcquire("others")!;
        using var request = new RequestContext(centre.Admission) { Work = work };
        var asker = centre.Store.For(request);
        Task reading = isToServe
            ? asker.ReadAsync(static state => state.LastRelease(), Cancellation)
            : new ConfigDrafts(asker, centre.Time).EditAsync(
                ConfigCentre.Path("shop/prod"),
                [new("a", "1")],
                [],
                null,
                "ann",
                Cancellation
            );

        await UntilPresentStateIsGoneAsync(centre);
        Assert.False(reading.IsCompleted);
        permit.Dispose();
        await reading;
    }

    [ResourceTest]
    [Fact]
    public async Task A_list_with_instances_of_other_members_queues_without_a_state()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\n");
        var entry = new Protocol.V1.ListInstancesResponse.Types.Entry
        {
            Instance = new() { Id = "one" },
            View = new() { Application = "orders", Environment = "prod" },
        };
        var told = new Protocol.V1.ListInstancesResponse { Entries = { entry } }.ToByteArray();
        var twin = new OtherServers(
            _ => Task.FromResult<IReadOnlyList<(string, ReadOnlyMemory<byte>?)>>([("twin", told)]),
            static _ => { },
            static () => 0
        );
        var fleet = new FleetInstances(centre.Hub, centre.Store, twin, centre.Time);
        using var permit = centre
            .Admission.Scheduler(WorkClass.ConfigRead with { Concurrency = 1 })
            .TryAcquire("others")!;
        var asker = centre.Store.For(new(centre.Admission));
        var listing = fleet.ListAsync(asker, "orders", "prod", Cancellation);

        await UntilPresentStateIsGoneAsync(centre);
        Assert.False(listing.IsCompleted);
        permit.Dispose();
        Assert.Single((await listing).Instances);
    }

    [Fact]
    public async Task An_earlier_state_does_not_decode_a_release_for_each_of_its_configurations()
    {
        await using var centre = new ConfigCentre();
        foreach (var value in (int[])[1, 2])
        {
            for (var i = 0; i < 64; i++)
            {
                await centre.PutAsync($"shop/prod/{new string('n', 100)}{i}", $"a={value}");
            }

            await centre.PublishAsync("shop/prod");
        }

        var state = centre.Store.State();

        var record = Allocated(() => state.Release(1));
        var heads = Allocated(() => state.After(1).Heads("shop", "prod"));

        Assert.InRange(heads, 0, 64 * record);
        Assert.All(state.After(1).Heads("shop", "prod"), head =>
            Assert.Equal(state.Release(1)?.Revision, head.Revision)
        );
    }

    [Fact]
    public async Task A_release_of_one_configuration_does_not_read_the_other_drafts_of_its_environment()
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("shop/prod/limits", "a=1");
        var alone = Allocated(Plan);
        await centre.PutAsync("shop/prod/limits@zone=eu", "a=2");
        for (var i = 0; i < 64; i++)
        {
            await centre.PutAsync($"shop/prod/limits{i}", "a=2");
        }

        Assert.InRange(Allocated(Plan), 0, 2 * alone);

        void Plan()
        {
            var target = ConfigCentre.Target("shop/prod/limits");
            var change = PublishPlanner.Plan(centre.Store.State(), [target], new("", "ann"), new());
            Assert.Equal("shop/prod/limits", Assert.Single(change.Paths).Text);
        }
    }

    [ResourceTest]
    [Fact]
    public async Task Overlays_with_long_values_fill_neither_a_view_nor_a_search()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shop/prod", "a=1");
        var labels = Enumerable.Range(0, 10).Select(static i => $"l{i}=1").ToList();
        foreach (var label in labels)
        {
            await centre.ReleaseAsync($"shop/prod/one@{label}", $"one.{label}{new string('x', 500_000)}");
            await centre.ReleaseAsync($"shop/prod/two@{label}", $"two.{label}{new string('x', 500_000)}");
        }

        ConfigErrors.Of(
            () => centre.View("shop", "prod", string.Join(',', labels), "one", "two"),
            ConfigErrorCode.TooLarge,
            "view"
        );
        var (found, more) = await centre.Reader.SearchAsync("xxx", 0, Cancellation);
        Assert.Equal((17, true), (found.Count, more));
    }

    [ResourceTest]
    [Fact]
    public async Task The_history_of_long_keys_is_not_remembered_without_a_limit()
    {
        await using var centre = new ConfigCentre();
        var paths = Enumerable.Range(0, 7).Select(static i => $"shop{i}/prod").ToList();
        foreach (var path in paths)
        {
            await centre.PutAsync(path, ConfigFormat.Ini, $"[{new string('s', 490)}]\n{Keys("k", 5000)}");
            await centre.PublishAsync(path);
        }

        var state = centre.Store.State();
        var first = ChangesOf(paths[0]);
        Assert.Same(first, ChangesOf(paths[0]));

        paths.ForEach(path => ChangesOf(path));

        Assert.NotSame(first, ChangesOf(paths[0]));

        IReadOnlyDictionary<string, long> ChangesOf(string path) =>
            state.LastChanges(state.Head(ConfigCentre.Path(path))!);
    }

    [Fact]
    public async Task Drafts_that_do_not_fit_into_one_list_can_be_read_in_pages()
    {
        await using var centre = new ConfigCentre();
        for (var i = 0; i < 100; i++)
        {
            await centre.PutAsync($"shop/prod/n{i}", "a=1");
        }

        var views = centre.ReaderFor(new(50_000), "here");

        Assert.Equal(
            10,
            (await views.ListConfigurationsAsync("shop", null, new(10, ""), Cancellation)).Configurations.Count
        );
        await Assert.ThrowsAsync<StoreException>(() =>
            views.ListConfigurationsAsync("shop", null, Page.All, Cancellation)
        );
    }

    [Fact]
    public async Task Applications_that_do_not_fit_into_one_list_can_be_read_in_pages()
    {
        await using var centre = new ConfigCentre();
        for (var i = 0; i < 200; i++)
        {
            await centre.PutAsync($"a{i / 10}/e{i % 10}", "a=1");
        }

        var views = centre.ReaderFor(new(50_000), "here");

        Assert.Equal(2, (await views.ListApplicationsAsync(new(2, ""), Cancellation)).Applications.Count);
        await Assert.ThrowsAsync<StoreException>(() => views.ListApplicationsAsync(Page.All, Cancellation));
    }

    [Fact]
    public async Task A_refused_list_releases_its_memory_before_its_request_ends()
    {
        await using var centre = new ConfigCentre();
        var memory = new MemoryBudget(1 << 20);
        using var request = TestAdmission.Request(memory, "here");

        var list = centre.Store.For(request).Retain(Enumerable.Range(0, 2000), static _ => 1000);

        Assert.Throws<StoreException>(() => list.ToList());
        Assert.Equal(0, memory.Used);
    }

    [ResourceTest]
    [Fact]
    public void An_error_about_an_unknown_name_does_not_keep_all_known_names()
    {
        Assert.Equal("name-100", NearestName.Of("name-10", Names()));
        Assert.Equal(string.Join(", ", Enumerable.Range(100, 20).Select(Name)), Existence.FirstOf(Names()));

        static string Name(int number) => $"name-{number}";

        static IEnumerable<string> Names()
        {
            var given = new List<WeakReference>();
            for (var number = 999; number >= 100; number--)
            {
                var name = Name(number);
                given.Add(new(name));
                yield return name;
                yield return name;
            }

            GC.Collect();
            Assert.InRange(given.Count(static one => one.IsAlive), 0, 100);
        }
    }

    [Fact]
    public async Task The_configurations_of_many_environments_can_be_read_only_in_pages()
    {
        await using var centre = new ConfigCentre();
        // A '-' comes before the '/' that ends the name of an environment.
        var environments = Enumerable.Range(0, 100).SelectMany(static i => (string[])[$"e{i}", $"e{i}-b"]).ToList();
        foreach (var environment in environments)
        {
            await centre.ReleaseAsync($"shop/{environment}", "a=1");
        }

        var views = centre.ReaderFor(new(50_000), "here");
        var (listed, after) = (new List<string>(), "");
        do
        {
            (var entries, after) = await views.ListConfigurationsAsync("shop", null, new(3, after), Cancellation);
            listed.AddRange(entries.Select(static one => one.Path.Environment));
        } while (after.Length > 0);

        Assert.Equal(environments.OrderBy(static one => one + '/', StringComparer.Ordinal), listed);
        await Assert.ThrowsAsync<StoreException>(() =>
            views.ListConfigurationsAsync("shop", null, Page.All, Cancellation)
        );
    }

    [Fact]
    public async Task The_labels_of_empty_overlays_count_for_a_rollback()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shop/prod", "a=1");
        await centre.ReleaseAsync("shop/prod", "a=2");
        var labels = string.Join(',', Enumerable.Range(0, 16).Select(static i => $"l{i:D62}={i:D63}"));
        var head = Records.Encode(new ConfigHead(2, ConfigFormat.Properties, false));
        var content = new ReleaseContent.Written(new(ConfigFormat.Properties, "")).Encode();
        foreach (var path in Enumerable.Range(0, 2_000).Select(i => ConfigCentre.Path($"shop/e{i % 50}/n{i}@{labels}")))
        {
            await centre.WriteAsync(ConfigKeys.Content(path, 2), content);
            await centre.WriteAsync(ConfigKeys.Head(path), head);
        }

        var targets = Enumerable.Range(0, 50).Select(static i => ConfigCentre.Target($"shop/e{i}")).ToList();

        await ConfigErrors.Of(
            () => centre.Releases.RollbackAsync(1, targets, new("ann", "", DryRun: true), Cancellation),
            ConfigErrorCode.TooLarge,
            "targets"
        );
    }

    [Fact]
    public async Task The_index_of_imports_takes_little_more_than_reading_them()
    {
        await using var centre = new ConfigCentre();
        var imports = string.Join('\n', Enumerable.Range(0, 32).Select(static i => $"s{i}"));
        var head = Records.Encode(new ConfigHead(1, ConfigFormat.Text, false));
        var content = new ReleaseContent.Written(new(ConfigFormat.Text, imports)).Encode();
        foreach (var path in Enumerable.Range(0, 500).Select(static i => ConfigCentre.Path($"a{i}/prod/imports")))
        {
            await centre.WriteAsync(ConfigKeys.Content(path, 1), content);
            await centre.WriteAsync(ConfigKeys.Head(path), head);
        }

        var reading = Allocated(static state =>
            state.ImportLists().Sum(list => state.Imports(state.Head(list)!).Count)
        );
        var indexing = Allocated(static state => new ImportIndex().Candidates(state, "s0").Count);

        Assert.InRange(indexing - reading, long.MinValue, 500 * 32 * 32);

        long Allocated(Func<ConfigState, int> work)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            Assert.InRange(work(centre.Store.State()), 500, 500 * 32);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public async Task The_index_of_imports_keeps_its_progress_when_a_call_gives_way()
    {
        const int Lists = 12;
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/default", "a=1\n");
        for (var i = 0; i < Lists; i++)
        {
            await centre.PutAsync($"a{i}/prod/imports", ConfigFormat.Text, "shared");
            await centre.PublishAsync($"a{i}/prod");
        }

        var (index, found) = (new ImportIndex(), 0);
        for (var call = 0; call < Lists && found == 0; call++)
        {
            var steps = 0;
            var state = centre.Store.State(centre.Keys, () =>
                new CancellationToken(++steps > Lists / 2).ThrowIfCancellationRequested()
            );
            _ = Record.Exception(() => found = index.Candidates(state, "shared").Count);
        }

        Assert.Equal(Lists, found);
    }

    [Fact]
    public async Task The_index_of_imports_misses_no_list_after_a_question_about_an_earlier_release()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/default", "a=1\n");
        await centre.PutAsync("orders/prod/imports", ConfigFormat.Text, "shared");
        await centre.PublishAsync("orders/prod");
        var index = new ImportIndex();

        index.Candidates(centre.Store.State().After(1), "shared");

        Assert.Single(index.Candidates(centre.Store.State(), "shared"));
    }

    [Fact]
    public async Task The_index_of_imports_does_not_grow_with_their_releases()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/default", "a=1\n");
        var index = new ImportIndex();
        for (var i = 0; i < 60; i++)
        {
            await centre.PutAsync($"a{i % 3}/prod/imports", ConfigFormat.Text, $"shared # {i}");
            await centre.PublishAsync($"a{i % 3}/prod");
            Assert.Empty(index.Candidates(centre.Store.State(), "other"));
        }

        Assert.InRange(index.Count, 3, 12);
        Assert.Equal(3, index.Candidates(centre.Store.State(), "shared").Count);
    }

    [Theory]
    [InlineData("ini")]
    [InlineData("env")]
    [InlineData("json")]
    [InlineData("yaml")]
    [InlineData("toml")]
    public void An_edit_can_be_cancelled_at_each_key(string format)
    {
        var document = new ConfigDocument(
            Enum.Parse<ConfigFormat>(format, ignoreCase: true),
            format == "yaml" ? "a: 1" : ""
        );
        var set = Enumerable.Range(0, 100).ToDictionary(static i => $"k{i}", static _ => "1");
        var steps = 0;

        DocumentEditor.Edit(document, "app", set, [], () => steps++);

        Assert.InRange(steps, set.Count, int.MaxValue);
    }

    [Fact]
    public async Task The_authors_of_drafts_count_for_a_release()
    {
        await using var centre = new ConfigCentre();
        var draft = new DraftRecord(ConfigFormat.Properties, "a=1", false, "ann", 0, 0)
        {
            Others = [.. Enumerable.Repeat("b", 250_000)],
        };
        foreach (var path in (string[])["shop/prod/one", "shop/prod/two"])
        {
            await centre.WriteAsync(ConfigKeys.Draft(ConfigCentre.Path(path)), Records.Encode(draft));
        }

        await ConfigErrors.Of(() => centre.PublishAsync("shop/prod"), ConfigErrorCode.TooLarge, "targets");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(int.MaxValue)]
    public async Task Pages_of_configurations_have_every_draft(int limit)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shop/prod/b", "a=1");
        await centre.ReleaseAsync("shop/prod/c", "a=1");
        foreach (var name in (string[])["a", "a@zone=eu", "a.b", "c", "d"])
        {
            await centre.PutAsync($"shop/prod/{name}", "a=2");
        }

        var (listed, after) = (new List<ConfigurationEntry>(), "");
        do
        {
            (var entries, after) = await centre.Reader.ListConfigurationsAsync(
                "shop",
                null,
                new(limit, after),
                Cancellation
            );
            listed.AddRange(entries);
        } while (after.Length > 0);

        Assert.Equal(["a", "a.b", "a", "b", "c", "d"], listed.Select(static one => one.Path.Name));
        Assert.Equal("b", Assert.Single(listed, static one => !one.HasDraft).Path.Name);
    }

    [Fact]
    public async Task No_call_keeps_the_texts_of_all_documents_of_an_application()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shop/prod", "a=1");
        var names = Enumerable.Range(0, 18).Select(static i => $"shop/prod/n{i}").ToList();
        foreach (var name in names)
        {
            await centre.PutAsync(name, "#" + new string('x', 500_000));
        }

        var draft = await centre.PutAsync("shop/prod", "a=1\nb=${a}");
        Assert.Contains(draft.Notes, static note => note.Contains("was not compared", StringComparison.Ordinal));
        await RequireRefusalAsync(() => centre.PublishAsync("shop/prod"));

        foreach (var name in names)
        {
            await centre.PublishAsync(name);
        }

        await RequireRefusalAsync(() => centre.Releases.RollbackAsync(1, [], new("ann", ""), Cancellation));
        await RequireRefusalAsync(() =>
            centre.Releases.AdoptAsync(
                ConfigCentre.Target("shop/prod"),
                static _ => new Dictionary<ConfigPath, ConfigDocument>(),
                new("ann", ""),
                Cancellation
            )
        );

        foreach (var name in names)
        {
            await centre.Drafts.PutAsync(ConfigCentre.Path(name), null, "ann", Cancellation);
        }

        await RequireRefusalAsync(() => centre.PublishAsync("shop/prod"));

        static async Task RequireRefusalAsync(Func<Task> call)
        {
            var error = await ConfigErrors.Of(call, ConfigErrorCode.TooLarge, "targets");
            Assert.Contains("documents together", error.Message, StringComparison.Ordinal);
        }
    }

    [ResourceTest]
    [Fact]
    public async Task A_release_whose_changes_would_fill_the_memory_is_refused()
    {
        await using var centre = new ConfigCentre();
        var environments = Enumerable.Range(0, 12).Select(static i => $"shop/e{i}").ToArray();
        foreach (var environment in environments)
        {
            await centre.PutAsync(environment, ConfigFormat.Ini, $"[{new string('s', 490)}]\n{Keys("k", 5000)}");
        }

        var error = await ConfigErrors.Of(() => centre.PublishAsync(environments), ConfigErrorCode.TooLarge, "targets");
        Assert.Contains("differences", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Differences_count_the_labels_that_each_change_repeats()
    {
        await using var centre = new ConfigCentre();
        var labels = string.Join(',', Enumerable.Range(0, ConfigLimits.Labels).Select(static i => $"l{i}=1"));
        ReleaseTarget[] targets = [ConfigCentre.Target("shop/prod")];
        await centre.PutAsync($"shop/prod/one@{labels}", Keys("k", ConfigLimits.KeysPerDocument));
        await centre.History.DiffAsync(targets, 0, 0, Cancellation);

        await centre.PutAsync($"shop/prod/two@{labels}", Keys("k", ConfigLimits.KeysPerDocument));

        await ConfigErrors.Of(
            () => centre.History.DiffAsync(targets, 0, 0, Cancellation),
            ConfigErrorCode.TooLarge,
            "targets"
        );
    }

    [Fact]
    public async Task A_page_of_the_history_ends_early_if_its_releases_are_large()
    {
        await using var centre = new ConfigCentre();
        var message = new string('x', ConfigLimits.MessageCharacters);
        for (var i = 0; i < 300; i++)
        {
            await centre.PutAsync($"app{i}/prod", "a=1");
            await centre.Releases.PublishAsync(
                [ConfigCentre.Target($"app{i}/prod")],
                new("ann", message),
                Cancellation
            );
        }

        var first = await centre.History.ListAsync("", "", 500, 0, Cancellation);
        var second = await centre.History.ListAsync("", "", 500, first.Releases[^1].Record.Number, Cancellation);

        Assert.Equal((true, false), (first.More, second.More));
        Assert.Equal(
            Enumerable.Range(1, 300).Reverse(),
            first.Releases.Concat(second.Releases).Select(static one => (int)one.Record.Number)
        );
    }

    [ResourceTest]
    [Fact]
    public void A_large_TOML_document_with_comments_and_a_long_text_is_accepted()
    {
        var keys = Enumerable.Range(0, 9_999).Select(static i => $"# note\na.b.c.d.key{i} = \"v\" # note\n");
        var text = $"long = '''\n{Repeat("a = [1, 2]\n", 8_000)}'''\n{string.Concat(keys)}";

        Assert.Equal(2, ConfigDocument.From(ConfigFormat.Toml, text).Parse("application", isNew: true).Children.Count);
    }

    [SystemTest]
    [Fact]
    public void A_valid_TOML_document_is_accepted_wherever_it_is_cut_for_measuring()
    {
        const string Sample = """"
            a."b\u00e4".'c😀' = "x\n\"\\ \u00e4\U0001F600\x41😀" # 😀
            numbers = [+1_000, -0.5e-3, 6E+2, 0x1F, 0o17, 0b10, inf, -inf, +nan, true, false]
            times = [1979-05-27T07:32:00.5-07:00, 1979-05-27 07:32:00Z, 1979-05-27, 07:32]
            text = """
            one "" \
               two \t😀"""
            raw = '''
            it's \ ''''
            [[list . of]]
            inline = { x = [[1], [{ y = '' }]], # note
              z = "", }
            """";
        var sample = Sample.ReplaceLineEndings("\r\n");
        for (var cut = 0; cut <= sample.Length; cut++)
        {
            var text = $"#{new string('x', TomlSize.StepCharacters - 2 - cut)}\n{sample}";

            Assert.Equal(
                6,
                new ConfigDocument(ConfigFormat.Toml, text).Parse("application", isNew: true).Children.Count
            );
        }
    }

    [Fact]
    public void A_long_tag_prefix_is_refused_only_in_a_new_document()
    {
        Tagged("tag:example.com,2000:").Parse("application", isNew: true);

        var document = Tagged("tag:" + new string('x', 1000));
        Assert.Contains(
            "%TAG",
            Assert.Throws<ConfigException>(() => document.Parse("application", isNew: true)).Message,
            StringComparison.Ordinal
        );
        Assert.Single(document.Parse("application").Children);

        static ConfigDocument Tagged(string prefix) => new(ConfigFormat.Yaml, $"%TAG !e! {prefix}\n---\na: !e!x [1]\n");
    }

    [Fact]
    public void An_edit_of_INI_does_not_repeat_a_long_section_for_each_key()
    {
        var document = new ConfigDocument(ConfigFormat.Ini, $"[a]\r;{new string('x', 50_000)}]\n{Keys("key", 1000)}");

        var before = GC.GetAllocatedBytesForCurrentThread();
        DocumentEditor.Edit(document, "application", [new("b", "1")], []);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 16 << 20);
    }

    [ResourceTest]
    [Fact]
    public async Task A_view_of_too_many_keys_is_not_made_and_its_drafts_are_still_saved()
    {
        await using var centre = new ConfigCentre();
        for (var i = 0; i < 6; i++)
        {
            await centre.ReleaseAsync($"shared{i}/default", Keys($"from{i}-", ConfigLimits.KeysPerDocument));
        }

        var imports = string.Join('\n', Enumerable.Range(0, 6).Select(static i => $"shared{i}"));
        await centre.PutAsync("shop/default/imports", ConfigFormat.Text, imports);
        var draft = await centre.PutAsync("shop/default", "a=1\nb=${a}");

        Assert.Contains(draft.Notes, static note => note.Contains("was not compared", StringComparison.Ordinal));
        await ConfigErrors.Of(() => centre.PublishAsync("shop/default"), ConfigErrorCode.TooLarge, "view");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Resolving_ends_at_the_deadline_of_its_permit(bool isEndpointClass)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shop/prod", "a=1");
        using var request = new RequestContext(centre.Admission)
        {
            Work = isEndpointClass ? WorkClass.ConfigRead : null,
        };

        var error = await Assert.ThrowsAsync<StoreException>(() =>
            centre.Store.For(request).ReadAsync(Resolve, Cancellation)
        );

        Assert.Equal(StoreFailure.TooManyRequests, error.Failure);

        ResolvedView Resolve(ConfigState state)
        {
            centre.Admission.ReportHeapShortage();
            return ResolvedView.Of(state.After(1), ConfigCentre.Key("shop", "prod"));
        }
    }

    private static long Allocated(Action work)
    {
        // The first run also makes what the types keep for later ones.
        work();
        var before = GC.GetAllocatedBytesForCurrentThread();
        work();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private static string Repeat(string part, int count) => string.Concat(Enumerable.Repeat(part, count));

    private static string Keys(string prefix, int count) =>
        string.Concat(Enumerable.Range(0, count).Select(i => $"{prefix}{i}=v\n"));

    private static async Task UntilPresentStateIsGoneAsync(ConfigCentre centre)
    {
        var state = State();
        await centre.WriteAsync("k"u8.ToArray(), default);
        await Wait.UntilAsync(
            () =>
            {
                GC.Collect();
                return !state.IsAlive;
            },
            "the earlier state is gone"
        );

        [MethodImpl(MethodImplOptions.NoInlining)]
        WeakReference State() => new(centre.Store.View());
    }
}
