using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Shared.Routing;

namespace Concord.Configuration.Drafts;

/// <summary>
/// Checks the fields and values of one document that steers traffic. Missing fields may be in another layer, so only a
/// release checks whole views.
/// </summary>
internal static class TrafficCheck
{
    /// <exception cref="ConfigException">A field or value of the document is invalid.</exception>
    public static void Layer(ConfigPath path, ConfigNode tree)
    {
        if (TrafficDocuments.IsJudged(path.Application))
        {
            Refuse(
                path,
                "",
                TrafficDocuments.FaultsOf(path.Application, path.Name, NodeOf(tree, null), isLayer: true),
                DocumentTree.DocumentField
            );
        }
    }

    /// <summary>
    /// Checks a new draft for overlapping routes, if it is the only layer of its view. Otherwise another layer may
    /// give them an order, and only the release can tell. Overlaps that were published before block no draft.
    /// </summary>
    /// <exception cref="ConfigException">Two routes match some requests equally well.</exception>
    public static void Overlaps(ConfigState state, ConfigPath path, ConfigNode tree)
    {
        if (
            path.Application != TrafficDocuments.GatewayApplication
            || path.Environment == ConfigNames.DefaultEnvironment
            || TrafficDocuments.OverlapsOf(NodeOf(tree, null), state.Checkpoint) is not { Count: > 0 } overlaps
        )
        {
            return;
        }

        var isAlone = !state
            .AllHeads(path.Application)
            .Where(static head => !head.Removed)
            .Select(static head => head.Path)
            .Concat(state.DraftPaths(path.Application))
            .Any(other =>
                other != path
                && (other.IsImports || other.Name == path.Name)
                && (other.Environment == path.Environment || other.Environment == ConfigNames.DefaultEnvironment)
            );
        if (
            isAlone
            && (
                state.Head(path) is not { Removed: false } published
                || TrafficDocuments.OverlapsOf(NodeOf(state.Tree(published), null), state.Checkpoint).Count == 0
            )
        )
        {
            Refuse(path, "", overlaps, DocumentTree.DocumentField);
        }
    }

    public static void Refuse(ConfigPath path, string seen, IReadOnlyList<DocumentFault> faults, string field)
    {
        if (faults.Count == 0)
        {
            return;
        }

        var more = faults.Count switch
        {
            1 => "",
            2 => " There is one more problem.",
            _ => $" There are {faults.Count - 1} more problems.",
        };
        throw new ConfigException(
            new ConfigError(
                ConfigErrorCode.MalformedDocument,
                $"{path}: {faults[0].Message.TrimEnd('.')}{seen}.{more}",
                field,
                faults[0].Remedy
            )
            {
                Path = path,
                Line = faults[0].Line,
                Column = faults[0].Column,
            }
        );
    }

    private static DocumentNode NodeOf(ConfigNode node, string? path)
    {
        var value = node.Value ?? node.Children.FirstOrDefault()?.Value;
        var result = new DocumentNode(node.Name, path ?? "", node.Value?.Text, value?.Line ?? 0, value?.Column ?? 0);
        foreach (var child in node.Children)
        {
            result.Add(NodeOf(child, KeyText.Join(path, child.Name)));
        }

        return result;
    }
}
