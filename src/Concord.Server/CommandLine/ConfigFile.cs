using Concord.Documents.Formats;
using Concord.Settings;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Concord.Server.CommandLine;

/// <summary>
/// The file of <c>--config-file</c>. It is one YAML mapping, and its keys are the flags without dashes. The items of a
/// list are joined by commas. A key without a value is ignored. The file of etcd has two sections for TLS, whose keys
/// are flags too.
/// </summary>
internal static class ConfigFile
{
    /// <summary>A setting takes a line or two, so a larger file is not a file of settings.</summary>
    private const long BytesMax = 1 << 20;

    /// <summary>The keys of etcd's sections, and the flags that they mean.</summary>
    private static readonly Dictionary<string, Dictionary<string, string>> EtcdSections = new()
    {
        ["client-transport-security"] = new()
        {
            ["cert-file"] = "cert-file",
            ["key-file"] = "key-file",
            ["client-cert-auth"] = "client-cert-auth",
            ["trusted-ca-file"] = "trusted-ca-file",
            ["auto-tls"] = "auto-tls",
            ["client-crl-file"] = "client-crl-file",
            ["allowed-hostname"] = "client-cert-allowed-hostname",
            ["client-cert-file"] = "client-cert-file",
            ["client-key-file"] = "client-key-file",
        },
        ["peer-transport-security"] = new()
        {
            ["cert-file"] = "peer-cert-file",
            ["key-file"] = "peer-key-file",
            ["client-cert-auth"] = "peer-client-cert-auth",
            ["trusted-ca-file"] = "peer-trusted-ca-file",
            ["auto-tls"] = "peer-auto-tls",
            ["client-crl-file"] = "peer-crl-file",
            ["allowed-cn"] = "peer-cert-allowed-cn",
            ["allowed-hostname"] = "peer-cert-allowed-hostname",
            ["client-cert-file"] = "peer-client-cert-file",
            ["client-key-file"] = "peer-client-key-file",
            ["skip-client-san-verification"] = "peer-skip-client-san-verification",
        },
    };

    public static IReadOnlyDictionary<string, string> Read(string path, List<OptionProblem> problems)
    {
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        try
        {
            if (new FileInfo(path) is { Exists: true, Length: > BytesMax })
            {
                problems.Add(new(path, $"is larger than {BytesMax} bytes; this is not a settings file"));
                return values;
            }

            Parse(path, File.ReadAllText(path), values, problems);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            problems.Add(
                new(
                    $"--{ServerFlags.ConfigFile}",
                    $"cannot read '{path}' ({error.Message}); check path and permissions"
                )
            );
        }
        catch (YamlException error)
        {
            problems.Add(new($"{path}({error.Start.Line},{error.Start.Column})", $"is not YAML: {error.Message}"));
        }

        return values;
    }

    private static void Parse(string path, string text, Dictionary<string, string> values, List<OptionProblem> problems)
    {
        var yaml = new YamlStream();
        var scanner = OwnYaml.ScannerOf(text);
        try
        {
            yaml.Load(new Parser(scanner));
        }
        catch (InvalidOperationException error)
        {
            // The parser throws this if a bracket is not closed before the next key.
            throw new YamlException(
                scanner.CurrentPosition,
                scanner.CurrentPosition,
                "a bracket or brace is not closed, or a text needs quotes",
                error
            );
        }

        if (yaml.Documents.Count == 0)
        {
            return;
        }

        if (yaml.Documents[0].RootNode is not YamlMappingNode root)
        {
            problems.Add(new(path, "is not a mapping; write one 'flag: value' per line, for example 'name: node1'"));
            return;
        }

        foreach (var (key, value) in root.Children)
        {
            if (EtcdSections.GetValueOrDefault(key.ToString()) is { } section && value is YamlMappingNode pairs)
            {
                Take(path, pairs, name => section.GetValueOrDefault(name, name), values, problems);
            }
            else if (!EtcdSections.ContainsKey(key.ToString()))
            {
                Take(path, new YamlMappingNode { { key, value } }, static name => name, values, problems);
            }
            else if (Text(value) is not ("" or "~" or "null"))
            {
                problems.Add(
                    new(
                        $"{path}({key.Start.Line}): {key}",
                        "is not a mapping; write one indented 'key: value' per line below it"
                    )
                );
            }
        }
    }

    /// <param name="flagOf">Returns the flag for a key.</param>
    private static void Take(
        string path,
        YamlMappingNode pairs,
        Func<string, string> flagOf,
        Dictionary<string, string> values,
        List<OptionProblem> problems
    )
    {
        foreach (var (key, value) in pairs.Children)
        {
            var name = flagOf(key.ToString());
            if (ServerFlags.All.All(flag => flag.Name != name))
            {
                problems.Add(
                    new(
                        $"{path}({key.Start.Line}): {name}",
                        "is not known; the keys are the flags without dashes, see --help"
                    )
                );
            }
            else if (Text(value) is not { } flat)
            {
                problems.Add(new($"{path}({key.Start.Line}): {name}", "is nested; write a value or a list of values"));
            }
            else if (flat.Length > 0)
            {
                values[name] = flat;
            }
        }
    }

    private static string? Text(YamlNode node) =>
        node switch
        {
            YamlScalarNode scalar => scalar.Value ?? "",
            YamlSequenceNode list when list.Children.All(item => item is YamlScalarNode) => string.Join(
                ',',
                list.Children.Select(item => ((YamlScalarNode)item).Value)
            ),
            _ => null,
        };
}
