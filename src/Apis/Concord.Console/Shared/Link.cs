using Concord.Protocol.V1;
using Concord.WebConsole.Pages.Configurations;

namespace Concord.WebConsole.Shared;

/// <summary>Addresses of pages, relative to the console's root.</summary>
internal static class Link
{
    public static string Application(string name) => $"apps/{Part(name)}";

    /// <summary>A page that acts on an application. Below <c>apps/</c>, it could hide an environment.</summary>
    public static string Scope(string page, string application, string environment = "") =>
        With(page, ("app", application), ("env", environment));

    public static string Environment(string application, string environment) =>
        $"apps/{Part(application)}/{Part(environment)}";

    public static string Release(long number) => FormattableString.Invariant($"releases/{number}");

    public static string Review(long number) => FormattableString.Invariant($"reviews/{number}");

    /// <param name="of">Only environments that this release touched are rolled back. 0 means no such limit.</param>
    public static string Rollback(long to, string application = "", string environment = "", long of = 0) =>
        With(
            $"{Release(to)}/rollback",
            ("app", application),
            ("env", environment),
            ("of", of == 0 ? "" : of.ToString(System.Globalization.CultureInfo.InvariantCulture))
        );

    public static string Of(ChangeEntry entry) =>
        entry.Kind switch
        {
            "review" => Review(entry.Number),
            "rollout" => Pages.Rollouts.RolloutsPage.Address(entry.Number),
            _ => Release(entry.Number),
        };

    public static string Uses(string application, string environment, string key = "") =>
        With($"{Environment(application, environment)}/uses", ("key", key));

    public static string Switch(string application, string environment, string flag, bool on) =>
        With($"{Environment(application, environment)}/switch", ("name", flag), ("to", on ? "on" : "off"));

    public static string Undo(long release) => $"{Release(release)}/undo";

    /// <param name="page">A page of the document, such as <c>/edit</c>.</param>
    public static string Document(ConfigurationId id, string page = "") =>
        With($"{Environment(id.Application, id.Environment)}/documents/{Part(id.Name)}{page}", ("for", Selector(id)));

    /// <param name="release">0 for the draft.</param>
    public static string TextDiff(ConfigurationId id, long release) =>
        With(Document(id, "/diff"), ("release", release == 0 ? "" : $"{release}"));

    public static string Key(EnvironmentHead head, string name, string key) => Key(head.Place, name, key);

    /// <param name="environment">The address of the environment.</param>
    public static string Key(string environment, string name, string key) =>
        With($"{environment}/key", ("name", name == "application" ? "" : name), ("key", key));

    public static string Service(string name) => $"services/{Part(name)}";

    public static string Instance(ServiceInstance one) => Instance(one.Service, one.Id);

    public static string Instance(string service, string id) => With($"{Service(service)}/instance", ("id", id));

    public static string Zone(string name) => $"zones/{Part(name)}";

    /// <param name="key">As <see cref="Pages.Keys.KeyText"/> writes it.</param>
    public static string Pair(string key) => With("keys/key", ("key", key));

    /// <summary>The labels of an overlay as <c>zone=eu,version=2</c>; empty for a plain configuration.</summary>
    public static string Selector(ConfigurationId id) =>
        string.Join(
            ',',
            id.Selector.OrderBy(static label => label.Key, StringComparer.Ordinal)
                .Select(static label => $"{label.Key}={label.Value}")
        );

    /// <summary>An address with a query, without the empty parameters.</summary>
    public static string With(string place, params ReadOnlySpan<(string Name, string Value)> query)
    {
        var before = place.Contains('?', StringComparison.Ordinal) ? '&' : '?';
        foreach (var (name, value) in query)
        {
            if (value.Length > 0)
            {
                place += $"{before}{name}={Part(value)}";
                before = '&';
            }
        }

        return place;
    }

    private static string Part(string text) => Uri.EscapeDataString(text);
}
