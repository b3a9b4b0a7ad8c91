using System.Text.RegularExpressions;
using Concord.Documents.Model;

namespace Concord.Tests.Rules;

/// <summary>Rules for the source that no analyzer checks.</summary>
public sealed partial class SourceRulesTests
{
    /// <summary>A longer file probably has more than one subject.</summary>
    private const int LinesMax = 750;

    /// <summary>The formatter does not split strings and comments, so a test checks the limit.</summary>
    private const int ColumnsMax = 120;

    [Fact]
    public void No_source_file_outgrows_its_subject() =>
        Assert.All(Repository.SourceFiles("src"), file =>
            Assert.True(File.ReadLines(file).Count() <= LinesMax, $"{file} has more than {LinesMax} lines")
        );

    [Fact]
    public void Only_raw_strings_and_long_URLs_exceed_the_line_length() =>
        Assert.All(new[] { "src", "tests", "bench", "eng", "samples" }.SelectMany(Repository.SourceFiles), file =>
            Assert.Empty(LongLines(File.ReadLines(file)))
        );

    [Fact]
    public void The_line_length_applies_to_ordinary_strings()
    {
        var text = new string('x', ColumnsMax);
        var raw = new string('"', 3);
        string[] allowed = [text, raw, text + text, raw, raw + text + raw, $"// https://{text}"];
        string[] refused = [text + ";", $"\"{text}\"", $"// http://host {text}"];

        Assert.Equal(refused, LongLines([.. allowed, .. refused]));
    }

    [Fact]
    public void Constants_and_fields_come_before_methods() =>
        Assert.All(Repository.SourceFiles("src"), file => Assert.Empty(LateFields(File.ReadLines(file))));

    [Fact]
    public void The_order_of_members_is_checked_for_each_type()
    {
        string[] fields = ["    private int _count;", "    public const int Max = 3;"];
        var method = "    public void Add(int more) => _count += more;";

        Assert.Equal(fields, LateFields(["{", .. fields, method, .. fields, "}", "{", .. fields, "}"]));
    }

    /// <summary>The client cannot refer to the server, so it has a copy of this limit.</summary>
    [Fact]
    public void Client_and_server_have_the_same_limit_of_subscriptions() =>
        Assert.Equal(
            ConfigLimits.SubscriptionsPerStream,
            Concord.Client.Subscriptions.ConfigStreams.SubscriptionsPerStream
        );

    [Theory]
    [InlineData("src/Concord.Agent")]
    [InlineData("src/Concord.Cli")]
    [InlineData("src/Concord.Gateway")]
    [InlineData("src/Concord.Server")]
    public void An_executable_has_no_public_types(string project) =>
        Assert.DoesNotContain(Repository.SourceFiles(project).SelectMany(File.ReadLines), static line =>
            line.StartsWith("public ", StringComparison.Ordinal)
        );

    [Fact]
    public void No_leftovers() =>
        Assert.All(Repository.SourceFiles("src"), file =>
            Assert.False(
                Leftover().IsMatch(File.ReadAllText(file)),
                $"{file} holds a leftover marker or an unwritten body"
            )
        );

    [Fact]
    public void Tests_wait_for_conditions_not_for_time() =>
        Assert.All(
            Repository
                .SourceFiles("tests")
                .Where(file => !file.EndsWith("SourceRulesTests.cs", StringComparison.Ordinal)),
            file => Assert.False(Sleep().IsMatch(File.ReadAllText(file)), $"{file} sleeps")
        );

    [Fact]
    public void Log_event_ids_are_unique_across_the_product()
    {
        var ids = Repository
            .SourceFiles("src")
            .SelectMany(file =>
                EventId().Matches(File.ReadAllText(file)).Select(match => (Id: match.Groups["id"].Value, file))
            )
            .ToList();
        var twice = ids.GroupBy(entry => entry.Id)
            .Where(group => group.Count() > 1)
            .Select(group => $"{group.Key}: {string.Join(", ", group.Select(entry => entry.file))}")
            .ToList();

        Assert.NotEmpty(ids);
        Assert.True(twice.Count == 0, "Used twice: " + string.Join("; ", twice));
    }

    private static IEnumerable<string> LongLines(IEnumerable<string> lines)
    {
        var isRaw = false;
        foreach (var line in lines)
        {
            var delimiters = line.Split("\"\"\"").Length - 1;
            isRaw ^= delimiters % 2 == 1;
            if (line.Length > ColumnsMax && !isRaw && delimiters == 0 && !LongUrl().IsMatch(line))
            {
                yield return line;
            }
        }
    }

    private static IEnumerable<string> LateFields(IEnumerable<string> lines)
    {
        var hasMethods = false;
        foreach (var line in lines)
        {
            if (!Field().IsMatch(line))
            {
                hasMethods = line != "{" && (hasMethods || Method().IsMatch(line));
            }
            else if (hasMethods)
            {
                yield return line;
            }
        }
    }

    [GeneratedRegex(@"^    (public|internal|protected|private) (const |static readonly |[^=]* _\w+( = |[;,]$))")]
    private static partial Regex Field();

    [GeneratedRegex(@"^    (public|internal|protected|private) (?!.*\b(record|class|struct)\b)[^=]*[\w>]\(")]
    private static partial Regex Method();

    [GeneratedRegex(@"https?://[^\s""{]{60}")]
    private static partial Regex LongUrl();

    [GeneratedRegex(@"\b(TODO|FIXME|HACK|XXX)\b|NotImplementedException")]
    private static partial Regex Leftover();

    [GeneratedRegex(@"Task\.Delay|Thread\.Sleep")]
    private static partial Regex Sleep();

    [GeneratedRegex(@"\[LoggerMessage\(\s*(?:EventId\s*=\s*)?(?<id>\d+)")]
    private static partial Regex EventId();
}
