using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Documents;

internal static class DocumentIds
{
    /// <summary>
    /// The longest valid labels have a quarter of this. A form may have hundreds of thousands of short ones, and they
    /// would take more memory than the form counts.
    /// </summary>
    private const int SelectorCharactersMax = 8 * 1024;

    /// <summary>The document that an address names: <c>apps/{app}/{env}/documents/{name}?for=zone=eu</c>.</summary>
    public static ConfigurationId Of(Visit visit) => Of(visit, visit.Route("name"), visit.Query("for"));

    /// <summary>What the draft of a document changes, or how two of its releases differ.</summary>
    public static async Task<IReadOnlyList<KeyChange>> ChangesAsync(
        Visit visit,
        ConfigurationId id,
        long from = 0,
        long to = 0
    )
    {
        var request = new DiffRequest
        {
            Targets = { TargetOf(id) },
            FromRelease = from,
            ToRelease = to,
        };
        return (await visit.Configs.DiffAsync(request, cancellationToken: visit.Aborted)).Changes;
    }

    public static Target TargetOf(ConfigurationId id) =>
        new()
        {
            Application = id.Application,
            Environment = id.Environment,
            Name = id.Name,
            Selector = { id.Selector },
        };

    /// <param name="selector">Labels as <c>zone=eu,version=2</c>.</param>
    /// <exception cref="RpcException">The selector is not a list of labels.</exception>
    public static ConfigurationId Of(Visit visit, string name, string selector) =>
        Of(visit.Route("app"), visit.Route("env"), name, selector);

    /// <inheritdoc cref="Of(Visit, string, string)"/>
    public static ConfigurationId Of(string application, string environment, string name, string selector)
    {
        if (selector.Length > SelectorCharactersMax)
        {
            throw new RpcException(
                new(StatusCode.InvalidArgument, "The labels are too long. Keep only those that select the instances.")
            );
        }

        var id = new ConfigurationId
        {
            Application = application,
            Environment = environment,
            Name = name,
        };
        foreach (
            var label in selector.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        )
        {
            var parts = label.Split('=', 2);
            if (parts.Length < 2 || !id.Selector.TryAdd(parts[0], parts[1]))
            {
                throw new RpcException(
                    new(
                        StatusCode.InvalidArgument,
                        $"'{label}' is not a label, or is given twice. "
                            + $"Write labels as name=value, such as zone=eu-1, with commas between them."
                    )
                );
            }
        }

        return id;
    }
}
