using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Concord.Configuration.Delivery;

namespace Concord.Tests.Configs;

public sealed class TypedPatchTests
{
    private static readonly string Filler = new('x', 2000);

    [Theory]
    [InlineData("""{"a":1,"b":2}""", """{"a":1,"b":"2"}""", """[{"path":["g","b"],"value":"2"}]""")]
    [InlineData("""{"a":1.0}""", """{"a":1.00}""", """[{"path":["g","a"],"value":1.00}]""")]
    [InlineData("""{"a":{"b":1}}""", """{"a":null}""", """[{"path":["g","a"],"value":null}]""")]
    [InlineData("""{"a":[1,2]}""", """{"a":[1,3]}""", """[{"path":["g","a"],"value":[1,3]}]""")]
    [InlineData("""{"a":1,"b":2}""", """{"a":1}""", """[{"path":["g"],"value":{"a":1}}]""")]
    [InlineData("""{"a":1}""", """{"A":1}""", """[{"path":["g"],"value":{"A":1}}]""")]
    public void A_patch_has_only_what_has_changed(string before, string after, string patch) =>
        Assert.Equal(patch, Between(JsonNode.Parse(before), JsonNode.Parse(after)));

    [Fact]
    public void Settings_with_another_member_at_the_top_are_sent_whole() =>
        Assert.Null(TypedPatch.Between(JsonElement.Parse("""{"a":1}"""), JsonElement.Parse("""{"a":1,"b":2}""")));

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public async Task Only_an_answer_of_up_to_a_megabyte_is_kept_for_patches(int documents, bool isKept)
    {
        await using var centre = new ConfigCentre();
        string[] names = [.. Enumerable.Range(0, documents).Select(static i => $"part{i}")];
        foreach (var name in names)
        {
            await centre.ReleaseAsync($"shop/prod/{name}", $"{name}={new string('x', 400_000)}");
        }

        var answer = new WatchEvent.Full(centre.View("shop", "prod", "", names), centre.Revision);

        Assert.True(answer.Typed.Length > documents * 400_000);
        Assert.Equal(isKept, TypedVersions.After(answer) is not null);
    }

    [Fact]
    public void A_patch_turns_the_earlier_settings_into_the_text_of_the_later_ones()
    {
        var random = new Random(1);
        for (var round = 0; round < 2000; round++)
        {
            var (before, after) = (Any(3), Any(3));
            var patched = Padded(before);
            foreach (var change in JsonNode.Parse(Between(before, after))!.AsArray())
            {
                string[] path = [.. change!["path"]!.AsArray().GetValues<string>()];
                var group = path[..^1].Aggregate<string, JsonNode>(patched, static (node, name) => node[name]!);
                group[path[^1]] = change["value"]?.DeepClone();
            }

            Assert.Equal(Padded(after).ToJsonString(), patched.ToJsonString());
        }

        JsonNode? Any(int depth) =>
            random.Next(depth == 0 ? 3 : 12) switch
            {
                0 => null,
                1 => random.Next(2),
                2 => "é\"\n",
                3 => new JsonArray(Any(depth - 1)),
                _ => new JsonObject(
                    ((string[])["a", "b.c", "\"é"])
                        .Where(_ => random.Next(8) > 0)
                        .Select(name => KeyValuePair.Create(name, Any(depth - 1)))
                ),
            };
    }

    private static JsonObject Padded(JsonNode? group) => new() { ["filler"] = Filler, ["g"] = group?.DeepClone() };

    private static string Between(JsonNode? before, JsonNode? after) =>
        Encoding.UTF8.GetString(
            TypedPatch.Between(
                JsonElement.Parse(Padded(before).ToJsonString()),
                JsonElement.Parse(Padded(after).ToJsonString())
            )!
        );
}
