using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Resolution;

/// <summary>The environment of a view with imports. Rights on it count for its shared layers.</summary>
/// <param name="Twin">Its other name, unless an application of the view has two environments with these names.</param>
internal sealed record Importer(string Application, string Environment, string? Twin)
{
    /// <summary>Stands for the environment in a refusal.</summary>
    public ConfigPath Path => new(Application, Environment, ConfigNames.DefaultName, Labels.Empty);

    /// <summary>A right on the defaults is not enough, because they also serve other environments.</summary>
    public bool Grants(ConfigRights rights, ConfigurationRight right) =>
        rights.Has(right, Application, Environment) || (Twin is not null && rights.Has(right, Application, Twin));
}
