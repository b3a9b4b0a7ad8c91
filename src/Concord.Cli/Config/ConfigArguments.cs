using System.CommandLine;
using System.CommandLine.Parsing;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

/// <summary>The arguments that several commands of <c>concord config</c> share.</summary>
internal static class ConfigArguments
{
    /// <summary>One configuration.</summary>
    public static Argument<ConfigurationPath> Path() =>
        new("APP/ENV[/NAME]")
        {
            Description =
                "The configuration. NAME is 'application' by default. ENV 'default' holds the defaults of all "
                + "environments. Append @LABEL=VALUE,… for an overlay, which only instances with these labels get",
            CustomParser = result =>
            {
                if (ConfigurationPath.TryParse(result.Tokens.Single().Value, out var path, out var problem))
                {
                    return path;
                }

                result.AddError(problem);
                return null!;
            },
        };

    /// <summary>All configurations of an application in an environment, or single ones.</summary>
    public static Argument<ReleaseTarget[]> Targets(bool required, string whenMissing = "") =>
        new("APP/ENV[/NAME]")
        {
            Description =
                "Every configuration of an application in an environment, "
                + "or a single one (with @LABEL=VALUE,… an overlay)"
                + whenMissing,
            Arity = required ? ArgumentArity.OneOrMore : ArgumentArity.ZeroOrMore,
            CustomParser = result =>
            {
                var targets = new List<ReleaseTarget>();
                foreach (var token in result.Tokens)
                {
                    if (ParseTarget(token.Value, out var problem) is { } target)
                    {
                        targets.Add(target);
                    }
                    else
                    {
                        result.AddError(problem);
                    }
                }

                return [.. targets];
            },
        };

    /// <summary>An application in an environment as one instance sees it.</summary>
    public static Argument<ConfigurationView> View() =>
        new("APP/ENV[/NAME]")
        {
            Description =
                "The application and environment. Append @LABEL=VALUE,… to see what an "
                + "instance with these labels gets. NAME is 'application' by default",
            CustomParser = result =>
            {
                if (ConfigurationPath.TryParse(result.Tokens.Single().Value, out var path, out var problem))
                {
                    return new ConfigurationView(path.Application, path.Environment)
                    {
                        Names = [path.Name],
                        Labels = path.Labels,
                    };
                }

                result.AddError(problem);
                return null!;
            },
        };

    /// <summary>A key of a view, with the keys below it.</summary>
    public static Argument<string?> Key()
    {
        var key = new Argument<string?>("KEY")
        {
            Description = "Only this key and the keys below it; write ':' or '.' between the parts",
            Arity = ArgumentArity.ZeroOrOne,
        };
        key.Validators.Add(result =>
        {
            // Otherwise a misspelt option is treated as a key that does not exist.
            if (result.Tokens is [{ Value: ['-', '-', ..] } word])
            {
                result.AddError($"there is no option '{word.Value}'");
            }
        });
        return key;
    }

    /// <summary>Limits a list to APP or APP/ENV. Without it, everything is listed.</summary>
    public static Argument<Scope> Scope() =>
        new("APP[/ENV]")
        {
            Description = "Only this application, or only this environment of it",
            Arity = ArgumentArity.ZeroOrOne,
            CustomParser = result =>
            {
                var parts = result.Tokens.Single().Value.Split('/');
                if (parts.Length <= 2 && parts.All(part => part.Length > 0))
                {
                    return new Scope(parts[0], parts.ElementAtOrDefault(1));
                }

                result.AddError($"'{result.Tokens[0].Value}' is not APP or APP/ENV");
                return default;
            },
        };

    /// <summary>Labels of the asking instance, in addition to those after '@'.</summary>
    public static Option<Dictionary<string, string>> Labels() =>
        new("--label", "-l")
        {
            HelpName = "LABEL=VALUE",
            Description = "Use the settings of an instance with this label; may be given several times",
            AllowMultipleArgumentsPerToken = false,
            CustomParser = result => ParsePairs(result, "LABEL=VALUE"),
        };

    /// <summary>Adds labels to the view. Those of the option win over those of the path.</summary>
    public static ConfigurationView With(this ConfigurationView view, Dictionary<string, string>? labels)
    {
        if (labels is null)
        {
            return view;
        }

        var all = view.Labels.ToDictionary();
        foreach (var (label, value) in labels)
        {
            all[label] = value;
        }

        return view with
        {
            Labels = all,
        };
    }

    public static Dictionary<string, string> ParsePairs(ArgumentResult result, string form)
    {
        var pairs = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var token in result.Tokens.Select(token => token.Value))
        {
            var equals = token.IndexOf('=', StringComparison.Ordinal);
            if (equals <= 0)
            {
                result.AddError($"'{token}' is not {form}");
            }
            else if (!pairs.TryAdd(token[..equals], token[(equals + 1)..]))
            {
                result.AddError($"'{token[..equals]}' is given twice");
            }
        }

        return pairs;
    }

    /// <summary>Labels without a name mean the overlay of the configuration 'application'.</summary>
    public static ReleaseTarget TargetOf(string text) =>
        ParseTarget(text, out var problem) ?? throw new CommandException(ExitCode.Usage, problem);

    private static ReleaseTarget? ParseTarget(string text, out string problem)
    {
        if (!ConfigurationPath.TryParse(text, out var path, out var fault))
        {
            problem = fault;
            return null;
        }

        problem = "";
        return path.Labels.Count == 0 && text.Count(character => character == '/') == 1
            ? new ReleaseTarget(path.Application, path.Environment)
            : ReleaseTarget.Of(path);
    }
}

/// <summary>What a list is limited to. Null is everything.</summary>
internal readonly record struct Scope(string? Application, string? Environment)
{
    /// <summary>Compares names as the server does, without regard to case.</summary>
    public bool Includes(string application, string environment) =>
        (Application is null || Application.Equals(application, StringComparison.OrdinalIgnoreCase))
        && (Environment is null || Short(Environment) == Short(environment));

    /// <summary>Production is prod and Development is dev, as for the server.</summary>
    private static string Short(string environment) =>
        environment.ToUpperInvariant() switch
        {
            "PRODUCTION" => "PROD",
            "DEVELOPMENT" => "DEV",
            var other => other,
        };
}
