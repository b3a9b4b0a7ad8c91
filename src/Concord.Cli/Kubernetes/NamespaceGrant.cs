using System.Text.RegularExpressions;
using Concord.Cli.Config;
using Concord.Client.Configs;

namespace Concord.Cli.Kubernetes;

/// <summary>A namespace that the sync serves.</summary>
/// <param name="Mapped">What it may read with the sync's credentials. Null: it signs in itself.</param>
internal sealed partial record NamespaceGrant(string Name, Scope[]? Mapped)
{
    /// <exception cref="CommandException">The text is wrong.</exception>
    public static NamespaceGrant Parse(string text)
    {
        var parts = text.Split('=', 2);
        var mapped = parts.ElementAtOrDefault(1)?.Split(',').Select(static one => one.Split('/', 2)).ToList();
        return IsName(parts[0]) && (mapped ?? []).SelectMany(static one => one).All(ConfigurationView.IsName)
            ? new(parts[0], mapped?.Select(static one => new Scope(one[0], one.ElementAtOrDefault(1))).ToArray())
            : throw new CommandException(
                ExitCode.Usage,
                $"--namespace is '{text}'.",
                "Write NAME, or NAME=APP[/ENV],… such as shop=orders/prod,billing."
            );
    }

    public static bool IsName(string text) => DnsLabel().IsMatch(text);

    public bool Allows(ConfigurationView view) =>
        Mapped is null || Mapped.Any(scope => scope.Includes(view.Application, view.Environment));

    public string RefusalOf(ConfigurationView view) =>
        $"The namespace {Name} may not read {view.Application}/{view.Environment}. Add that to its --namespace.";

    public string PathOf(string resource, string? group = null) => KubernetesApi.PathOf(Name, resource, group);

    [GeneratedRegex(@"^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?\z")]
    private static partial Regex DnsLabel();
}
