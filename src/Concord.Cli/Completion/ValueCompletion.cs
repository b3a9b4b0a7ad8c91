using System.CommandLine.Parsing;
using Concord.Cli.Contexts;
using Concord.Cli.Errors;
using Concord.Client.Configs;

namespace Concord.Cli.Completion;

/// <summary>
/// Completes names of applications, environments, configurations, keys, flags, strategies and contexts. The name of an
/// argument says what it takes, so a new command needs no code for this. The parser's library completes the rest.
/// </summary>
internal static class ValueCompletion
{
    /// <summary>For all calls together, because the shell waits.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(1.5);

    public static readonly IReadOnlyList<string> Strategies = ["all-at-once", "canary", "linear", "quick", "restart"];

    private delegate Task<IEnumerable<string>> Source(Invocation call, TypedLine line, CancellationToken stop);

    /// <returns>False if the word is of no such kind.</returns>
    public static async Task<bool> TryWriteAsync(TypedLine line, CliHost host, CancellationToken stop)
    {
        if (SourceOf(line.Receiver) is not { } source)
        {
            return false;
        }

        // With a wrong option of the connection, the default might be another cluster.
        if (
            line.Receiver != "--context"
            && line.Parsed.Errors.Any(static error => error.SymbolResult is OptionResult { Option.Recursive: true })
        )
        {
            return true;
        }

        var names = await ReadAsync(source, line, host, stop);
        foreach (var name in names.Where(IsPlain).Distinct().Order(StringComparer.Ordinal))
        {
            if (name.StartsWith(line.Word, StringComparison.OrdinalIgnoreCase))
            {
                await host.Out.WriteLineAsync(name.AsMemory(), stop);
            }
        }

        return true;
    }

    private static Source? SourceOf(string? receiver) =>
        receiver switch
        {
            "--strategy" => static (_, _, _) => Task.FromResult<IEnumerable<string>>(Strategies),
            "--context" or "CONTEXT" => static (call, _, _) =>
                Task.FromResult(ContextFile.Read(call.Host).Contexts.Select(static one => one.Name)),
            "--env" => EnvironmentsAsync,
            "KEY" or "KEY=VALUE" => KeysAsync,
            "FLAG" => FlagsAsync,
            "FROM" or "TO" or ['A', 'P', 'P', ..] => PathsAsync,
            _ => null,
        };

    private static async Task<IEnumerable<string>> ReadAsync(
        Source source,
        TypedLine line,
        CliHost host,
        CancellationToken stop
    )
    {
        using var timeLimit = new CancellationTokenSource(TimeLimit, host.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, timeLimit.Token);
        await using var call = new Invocation(line.Parsed, host);
        try
        {
            return await source(call, line, either.Token);
        }
        catch (Exception error) when (either.IsCancellationRequested || ErrorReport.Of(error, call) is not null)
        {
            // An error would break the line that is being typed. The command reports it when it runs.
            return [];
        }
    }

    /// <summary>Other people choose the names, and a shell would expand or run what has special characters.</summary>
    private static bool IsPlain(string name) =>
        name.All(static one => char.IsLetterOrDigit(one) || one is '-' or '_' or '.' or ':' or '/' or '=');

    /// <summary>One part of APP/ENV/NAME at a time, as far as the argument takes it.</summary>
    private static async Task<IEnumerable<string>> PathsAsync(Invocation call, TypedLine line, CancellationToken stop)
    {
        var (form, configs) = (line.Receiver!, call.Client.Configs);
        switch (line.Word.Split('/'))
        {
            case [_]:
                string[] endings =
                    form == "APP" ? [""]
                    : form.StartsWith("APP/", StringComparison.Ordinal) ? ["/"]
                    : ["", "/"];
                var applications = await configs.ListApplicationsAsync(stop);
                return applications.SelectMany(one => endings.Select(ending => one.Name + ending));
            case [_, _] when form != "APP":
                var all = await configs.ListApplicationsAsync(stop);
                return all.SelectMany(static one => one.Environments, static (one, its) => $"{one.Name}/{its.Name}");
            case [var application, var environment, _] when form.Contains("NAME", StringComparison.Ordinal):
                var found = await configs.ListConfigurationsAsync(application, environment, stop);
                return found.Select(one => $"{application}/{environment}/{one.Path.Name}");
            default:
                return [];
        }
    }

    private static async Task<IEnumerable<string>> EnvironmentsAsync(
        Invocation call,
        TypedLine line,
        CancellationToken stop
    )
    {
        var applications = await call.Client.Configs.ListApplicationsAsync(stop);
        return applications.SelectMany(static one => one.Environments).Select(static one => one.Name);
    }

    /// <summary>It asks for masks, so no secret reaches this process.</summary>
    private static async Task<IEnumerable<string>> KeysAsync(Invocation call, TypedLine line, CancellationToken stop)
    {
        if (line.Path is not { } path || line.Word.Contains('=', StringComparison.Ordinal))
        {
            return [];
        }

        var view = new ConfigurationView(path.Application, path.Environment)
        {
            Names = [path.Name],
            Labels = path.Labels,
        };
        var masked = await call.Client.Configs.GetMaskedAsync(view, cancellationToken: stop);
        var ending = line.Receiver == "KEY" ? "" : "=";
        return masked.Settings.Select(one => one.Key + ending);
    }

    private static async Task<IEnumerable<string>> FlagsAsync(Invocation call, TypedLine line, CancellationToken stop)
    {
        if (line.Path is not { } path)
        {
            return [];
        }

        var list = await call.Client.Flags.ListFlagsAsync(new() { Id = path.ToMessage() }, cancellationToken: stop);
        return list.Flags.Select(static one => one.Name);
    }
}
