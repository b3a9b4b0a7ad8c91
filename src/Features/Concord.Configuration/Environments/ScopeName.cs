using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Environments;

/// <summary>An environment, or without one a whole application.</summary>
public readonly record struct ScopeName(string Application, string? Environment)
{
    /// <exception cref="ConfigException">A name is not valid.</exception>
    public static ScopeName From(string application, string environment, string field) =>
        new(
            ConfigNames.Application(application, field + ".application"),
            environment.Length == 0 ? null : ConfigNames.Environment(environment, field + ".environment")
        );

    public override string ToString() => Environment is null ? Application : $"{Application}/{Environment}";

    /// <summary>Requires a right on all of it, so that nothing is left out unseen. Returns its stored name.</summary>
    internal ScopeName Require(ConfigState state, Protocol.V1.ConfigurationRight right)
    {
        var environment = Environment is null ? null : state.Spelled(Application, Environment);
        state.Rights.Require(right, Application, environment ?? "*");
        return new(Application, environment);
    }

    /// <exception cref="ConfigException">It never existed.</exception>
    internal List<PublishedHead> Heads(ConfigState state)
    {
        Existence.RequireApplication(state, Application, "scope");
        if (Environment is not null)
        {
            Existence.RequireEnvironment(state, Application, Environment, "scope");
        }

        return [.. state.AllHeads(Application, Environment)];
    }
}
