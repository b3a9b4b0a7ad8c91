using Concord.Configuration.Model;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Storage;

/// <summary>Decides whether a change reaches an application or an environment, by layers and not by values.</summary>
/// <param name="Application">Empty means any.</param>
/// <param name="Environment">Empty means any.</param>
internal readonly record struct Reach(string Application, string Environment, IReadOnlyList<Import> Imports)
{
    /// <summary>From the names in a request.</summary>
    public static Reach Of(ConfigState state, string application, string environment)
    {
        application = application.Length == 0 ? "" : ConfigNames.Application(application, "application");
        environment = environment.Length == 0 ? "" : ConfigNames.Environment(environment, "environment");
        IEnumerable<PublishedHead> heads =
            application.Length == 0 ? []
            : environment.Length == 0 ? state.AllHeads(application)
            :
            [
                .. state.Heads(application, state.Spelled(application, environment)),
                .. state.Heads(application, ConfigNames.DefaultEnvironment),
            ];

        // The list of an environment replaces that of the defaults.
        var lists = heads
            .Where(static head => head is { Removed: false, Path.IsImports: true })
            .Take(environment.Length == 0 ? int.MaxValue : 1)
            .Where(head => state.Rights.MayRead(head.Path));
        return new(application, environment, [.. lists.SelectMany(state.Imports).Distinct()]);
    }

    public static bool AreSame(string environment, string other) =>
        environment == other || environment == EnvironmentNames.Twin(other);

    public bool Includes(ConfigPath path) => Includes(path.Application, path.Environment, path.Name);

    /// <param name="name">Null for any configuration.</param>
    public bool Includes(string application, string environment, string? name) =>
        (Environment.Length == 0 || environment == ConfigNames.DefaultEnvironment || AreSame(environment, Environment))
        && (
            Application.Length == 0
            || application == Application
            || Imports.Any(one => one.Application == application && (name is null || one.Name == name))
        );
}
