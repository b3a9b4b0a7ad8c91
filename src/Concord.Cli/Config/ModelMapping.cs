using Concord.Client.Configs;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Cli.Config;

/// <summary>Converts between the client's types and the parsers'. Both number formats as the protocol does.</summary>
internal static class ModelMapping
{
    public static ConfigPath ToModel(this ConfigurationPath path) =>
        ConfigPath.From(path.Application, path.Environment, path.Name, path.Labels, "path");

    public static ConfigDocument ToModel(this ConfigurationDocument document) =>
        new((ConfigFormat)document.Format, document.Content) { KeepsReferences = document.KeepsReferences };

    public static ConfigurationPath ToClient(this ConfigPath path) => ConfigurationPath.Parse(path.Text);

    public static ConfigurationDocument ToClient(this ConfigDocument document) =>
        new((DocumentFormat)document.Format, document.Content) { KeepsReferences = document.KeepsReferences };
}
