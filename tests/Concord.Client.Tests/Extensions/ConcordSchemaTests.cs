using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Concord.Documents.Formats;
using Concord.Documents.Schemas;
using Concord.Extensions;
using Microsoft.Extensions.Configuration;

namespace Concord.Tests.Extensions;

public sealed class ConcordSchemaTests
{
    private static readonly ConfigSchema Schema = ConfigSchema.Parse(
        new ConcordSchema { RejectUnknownKeys = true }
            .Add<Pool>("Db:Pool")
            .Add<Retry>("db:Retry")
            .ToJson()
    );

    [Theory]
    [InlineData("size", "+5", "0")]
    [InlineData("limit", "", "3000000000")]
    [InlineData("share", "1e-1", "0")]
    [InlineData("name", "12", "")]
    [InlineData("zone", "us", "xus")]
    [InlineData("mode", "fast", "FAST")]
    [InlineData("day", "monday", "someday")]
    [InlineData("time_out", "1.00:00:30.5", "30s")]
    [InlineData("url", "https://example.org", "example.org")]
    [InlineData("ports:0", "80", "70000")]
    [InlineData("flags:a", "TRUE", "yes")]
    [InlineData("retry:count", "3", "3.0")]
    public void The_schema_agrees_with_the_binder_and_the_annotations(string key, string valid, string invalid)
    {
        foreach (var value in (string[])[valid, invalid])
        {
            var settings = new Dictionary<string, string?>
            {
                ["db:pool:name"] = "n",
                ["db:pool:size"] = "1",
                [$"db:pool:{key}"] = value,
            };
            var error = Record.Exception(() =>
            {
                var section = new ConfigurationBuilder().AddInMemoryCollection(settings).Build().GetSection("Db:Pool");

                // Otherwise the binder drops invalid elements of collections.
                var pool = section.Get<Pool>(binder => binder.ErrorOnUnknownConfiguration = key.Contains(':'))!;
                Validator.ValidateObject(pool, new(pool), validateAllProperties: true);
            });

            Assert.Equal(value == valid, error is null);
            Assert.Equal(value == valid ? [] : [$"db:pool:{key}"], Violations(Schema, settings).Distinct());
        }
    }

    [Fact]
    public void Keys_without_a_valid_default_are_required()
    {
        var lenient = ConfigSchema.Parse(
            new ConcordSchema { RequireKeys = false }
                .Add<Pool>("Db:Pool")
                .ToJson()
        );
        var misspelt = new Dictionary<string, string?> { ["db:pool:sise"] = "1" };

        Assert.Equal(["Db"], Violations(Schema, []));
        Assert.Equal(["db:pool:Size", "db:pool:Name", "db:pool:sise"], Violations(Schema, misspelt));
        Assert.Empty(Violations(lenient, misspelt));
        Assert.Equal("Attempts", Schema.Describe(["db:retry:count"]).Single().Description);
    }

    private static IEnumerable<string> Violations(ConfigSchema schema, Dictionary<string, string?> settings) =>
        new SchemaChecker(schema)
            .Check(
                settings.Select(one => new FlatSetting(one.Key, new(one.Value!, ScalarKind.Text, 1, 1))),
                isComplete: true,
                new HashSet<string>()
            )
            .Select(one => one.Key);

    private sealed record Retry([property: Description("Attempts")] int Count, Retry? Next = null);

    private sealed class Pool
    {
        [Range(1, 10)]
        public int Size { get; set; }

        public int? Limit { get; set; }

        [Range(0, double.MaxValue, MinimumIsExclusive = true)]
        public double Share { get; set; } = 1;

        [Required]
        [StringLength(9)]
        public string Name { get; set; } = "";

        [RegularExpression("eu|us")]
        public string? Zone { get; set; }

        [AllowedValues("fast", "safe")]
        public string Mode { get; set; } = "safe";

        public DayOfWeek? Day { get; set; }

        [ConfigurationKeyName("time_out")]
        public TimeSpan Timeout { get; set; }

        [Url]
        public string? Url { get; set; }

        public List<ushort> Ports { get; } = [];

        public Dictionary<string, bool> Flags { get; } = [];

        public Retry? Retry { get; set; }
    }
}
