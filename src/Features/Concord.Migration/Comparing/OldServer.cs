using System.Collections.Concurrent;
using System.Text;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Planning;

namespace Concord.Migration.Comparing;

/// <param name="Names">The number of names whose answers were compared.</param>
/// <param name="NotCompared">What could not be asked or read. It never counts as equal.</param>
/// <param name="Warnings">What the old server has and no export has, unless it changes a value.</param>
public sealed record Comparison(
    int Names,
    IReadOnlyList<Difference> Differences,
    IReadOnlyList<Remark> NotCompared,
    IReadOnlyList<Remark> Warnings
)
{
    /// <summary>The number of names whose answers are equal.</summary>
    public int Equal { get; init; }

    /// <summary>What the operator has left out.</summary>
    public IReadOnlyList<string> Excluded { get; init; } = [];

    /// <summary>What the API of the old server cannot show.</summary>
    public IReadOnlyList<string> Unseen { get; init; } = [];
}

/// <summary>Asks the old server as its clients do, and compares its answers with Concord's. It only reads.</summary>
public abstract class OldServer
{
    private const string SecretIsHidden =
        "It has a secret that you may not reveal, that is not published, or that another layer overrides. "
        + "Compare it with the export that has it.";

    private readonly ConcurrentQueue<Remark> _notCompared = [];
    private Action<int>? _progress;
    private int _asked;

    private protected OldServer(OldServerClient client, OldCredentials credentials, SourceSet source, Export export) =>
        (Client, Credentials, Source, Export) = (client, credentials, source, export);

    private protected OldServerClient Client { get; }

    private protected OldCredentials Credentials { get; }

    private protected SourceSet Source { get; }

    private protected Export Export { get; }

    /// <summary>Differences that need no comparison.</summary>
    private protected ConcurrentQueue<Difference> Findings { get; } = [];

    /// <summary>What the operator has left out, and what is therefore not asked for.</summary>
    private protected List<string> Excluded { get; } = [];

    /// <summary>What the API cannot show.</summary>
    private protected List<string> Unseen { get; } = [];

    private protected ConcurrentQueue<Remark> Warnings { get; } = [];

    /// <summary>The foreign names of the export.</summary>
    private protected IEnumerable<string> Exported => Source.Sections.Select(static one => one.File.Name).Distinct();

    /// <summary>What the adapter may find by convention for these clients, besides the export's own places.</summary>
    private protected virtual IEnumerable<Import> FoundByConvention =>
        Source
            .Views.Select(static view => view.Path.Application)
            .Append(Names.Shared)
            .Select(static application => new Import(application, ConfigNames.DefaultName));

    /// <param name="progress">Gets the number of finished questions, from one thread at a time.</param>
    /// <exception cref="MigrationException">The export does not say what to ask.</exception>
    public static async Task<OldServer> AskAsync(
        OldServerClient client,
        OldCredentials credentials,
        SourceSet source,
        Export export,
        MigrationOptions options,
        Action<int> progress,
        CancellationToken stop
    )
    {
        OldServer server = source.System switch
        {
            ForeignSystems.Spring => new OldConfigServer(client, credentials, source, export, options.Earlier.Names),
            ForeignSystems.Nacos => new OldNacos(client, credentials, source, export, options.Earlier.Names),
            ForeignSystems.Apollo => new OldApollo(client, credentials, source, export, options.Environment),
            _ => new OldConsul(client, credentials, source, export, options),
        };
        server._progress = progress;
        await server.AskAsync(stop);
        return server;
    }

    /// <summary>What an export of this system lacks. Null if that is nothing.</summary>
    public static string? UnknownWithout(string system) =>
        system switch
        {
            ForeignSystems.Spring => "A repository does not show the server's search paths, overrides and decrypted "
                + "values. --compare-with URL asks the server.",
            ForeignSystems.Nacos => "An export has no beta releases, and no instances that are offline or have another "
                + "weight. They are lost at the switch. --compare-with URL lists them.",
            ForeignSystems.Apollo => "Unreleased and rolled-back values would go live, and applications lose their "
                + "access keys. --compare-with URL lists them.",
            ForeignSystems.Consul => "Keys may have changed since the export. --compare-with URL asks the server.",
            _ => null,
        };

    /// <summary>The clear values that the server has sent for the export's <c>{cipher}</c> values.</summary>
    public virtual ClearValues Decrypted() => new([]);

    /// <param name="state">The documents of Concord.</param>
    public Comparison Compare(TargetState state, IStoredSecrets secrets)
    {
        var (check, names, equal) = (new ClientCheck(state), 0, 0);
        var (differences, notCompared, excluded) = (
            Findings.Distinct().ToList(),
            _notCompared.ToList(),
            Excluded.ToList()
        );
        foreach (var pair in Pairs(check).Where(static one => one is not { Old: null, Now: null }))
        {
            if (pair.Now is null && Export.Excludes(pair.Name))
            {
                excluded.Add(pair.Name);
                continue;
            }

            var name = $"{Source.System}:{pair.Name}";
            var (found, hasMasks) = pair.Compare(name, MayShow, secrets);
            if (pair.OtherDifference is { } reason)
            {
                found.Add(new(name, "", null, null, reason));
            }

            differences.AddRange(found);
            if (hasMasks)
            {
                notCompared.Add(new(name, SecretIsHidden));
                continue;
            }

            names++;
            equal += found.Count == 0 ? 1 : 0;
        }

        notCompared.AddRange(
            check.Rewritten.Select(static path => new Remark(
                path.Text,
                "Concord converts it or fills in its references. Check what a client gets."
            ))
        );
        notCompared.AddRange(
            Unread(state, check)
                .Select(static path => new Remark(
                    path.Text,
                    "It has no foreign name, but may reach the old clients. Check what they get."
                ))
        );
        return new(
            names,
            [.. differences.OrderBy(static one => one.Path, StringComparer.Ordinal)],
            Sorted(notCompared),
            Sorted(Warnings)
        )
        {
            Equal = equal,
            Excluded = [.. excluded.Distinct().Order(StringComparer.Ordinal)],
            Unseen = Unseen,
        };

        static List<Remark> Sorted(IEnumerable<Remark> remarks) =>
            [.. remarks.Distinct().OrderBy(static one => one.Source, StringComparer.Ordinal)];
    }

    private protected abstract Task AskAsync(CancellationToken stop);

    private protected abstract IEnumerable<AnswerPair> Pairs(ClientCheck concord);

    /// <summary>False for a value that may be a secret, whatever it looks like.</summary>
    private protected virtual bool MayShow(string value) => true;

    private protected void UseBasicAuthentication()
    {
        if (Credentials.User is { } user)
        {
            Client.Headers["Authorization"] = $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(user))}";
        }
    }

    /// <summary>Each question that fails is recorded as not compared, under its text.</summary>
    private protected Task ForEachAsync<T>(IEnumerable<T> questions, Func<T, Task> ask, CancellationToken stop)
        where T : notnull =>
        Parallel.ForEachAsync(
            questions,
            new ParallelOptions { MaxDegreeOfParallelism = OldServerClient.RequestsAtOnce, CancellationToken = stop },
            async (question, _) =>
            {
                await TryAsync($"{question}", () => ask(question));
                lock (_notCompared)
                {
                    _progress?.Invoke(++_asked);
                }
            }
        );

    private protected async Task TryAsync(string name, Func<Task> ask)
    {
        try
        {
            await ask();
        }
        catch (NoAnswerException e)
        {
            Skip(name, e.Message);
        }
    }

    private protected void Find(string name, string reason) =>
        Findings.Enqueue(new($"{Source.System}:{name}", "", null, null, reason));

    private protected void Skip(string name, string reason) =>
        _notCompared.Enqueue(new($"{Source.System}:{name}", reason));

    /// <summary>
    /// The documents that the adapters add through a convention, an import or a cluster. They need a store for that.
    /// </summary>
    private IEnumerable<ConfigPath> Unread(TargetState state, ClientCheck check)
    {
        var places = Source
            .Views.Select(static view => new Import(view.Path.Application, view.Path.Name))
            .Concat(FoundByConvention)
            .ToHashSet();
        var applications = places.Select(static one => one.Application).ToHashSet();
        var imported = state
            .AllImports()
            .Where(one => applications.Contains(one.Importer))
            .Select(static one => one.Import)
            .Except(Source.Views.SelectMany(static view => view.Imports))
            .ToHashSet();

        // A profile can name any environment, unless a namespace of Nacos or an environment of Apollo decides it.
        var environments = Source.Views.Select(static view => view.Path.Environment).ToHashSet();
        var reachesAll =
            Source.System is ForeignSystems.Spring or ForeignSystems.Consul
            || environments.Contains(ConfigNames.DefaultEnvironment);
        environments.Add(ConfigNames.DefaultEnvironment);
        return from path in state.Paths
            let place = new Import(path.Application, path.Name)
            where imported.Contains(place) || (places.Contains(place) && !check.Read.Contains(path))
            where reachesAll || environments.Contains(path.Environment)
            where
                path.Audience.Items.All(label =>
                    Source.System == ForeignSystems.Apollo && label.Key is "cluster" or "zone"
                )
            where check.Names.IsUnnamed(Source.System, path) && state.Document(path)!.Content.Length > 0
            select path;
    }
}
