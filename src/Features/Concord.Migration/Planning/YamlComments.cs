using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Model;
using YamlDotNet.Core;
using YamlDotNet.Core.Tokens;

namespace Concord.Migration.Planning;

/// <summary>Saves the comments of a YAML file that is written anew, by moving each to the next setting.</summary>
internal static class YamlComments
{
    /// <summary>Null if the document is not YAML that Concord can read, or has none of the settings.</summary>
    public static List<Setting>? Attach(ConfigDocument original, List<Setting> settings)
    {
        var keys = settings.Select(static one => Dotted(one.Key)).ToHashSet();
        var values = new Queue<FlatSetting>(
            ValuesOf(original).Where(one => keys.Contains(Dotted(one.Key))).OrderBy(static one => one.Value.Line)
        );
        if (values.Count == 0)
        {
            return null;
        }

        var comments = new List<(string Key, string Text)>();
        for (var scanner = new Scanner(YamlInput.Of(original.Text), skipComments: false); scanner.MoveNext(); )
        {
            if (scanner.Current is Comment comment)
            {
                while (values.Count > 1 && values.Peek().Value.Line < comment.Start.Line)
                {
                    values.Dequeue();
                }

                comments.Add((Dotted(values.Peek().Key), comment.Value));
            }
        }

        var byKey = comments.ToLookup(static one => one.Key, static one => one.Text);
        return settings.ConvertAll(one => one with { Comment = string.Join('\n', byKey[Dotted(one.Key)]) });
    }

    private static string Dotted(string key) => key.Replace(KeyText.Separator, '.');

    private static List<FlatSetting> ValuesOf(ConfigDocument original)
    {
        try
        {
            return original.Format == ConfigFormat.Yaml ? FlatSettings.Of(original.Parse(ConfigNames.DefaultName)) : [];
        }
        catch (ConfigException)
        {
            // The report then says that the comments are lost.
            return [];
        }
    }
}
