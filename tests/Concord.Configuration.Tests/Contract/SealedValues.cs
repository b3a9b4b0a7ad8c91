using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Tests.Contract;

/// <summary>Turns "sealed" into "open" for services and into "masked" for people.</summary>
internal sealed class SealedValues : IValueRevealer
{
    public string Reveal(ConfigPath source, string? key, string value, ConfigRights? viewer) =>
        value.Replace("sealed", viewer is null ? "open" : "masked", StringComparison.Ordinal);
}
