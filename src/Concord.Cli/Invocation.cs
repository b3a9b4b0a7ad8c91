using System.CommandLine;
using System.Text.Json.Serialization.Metadata;
using Concord.Cli.Contexts;
using Concord.Cli.Errors;
using Concord.Cli.Output;
using Concord.Client;

namespace Concord.Cli;

/// <summary>One run of a command: its arguments, its connection, its output.</summary>
internal sealed class Invocation : IAsyncDisposable
{
    private readonly ContextNotice _notice;
    private readonly Lazy<SavedContext?> _context;
    private ConcordClient? _client;
    private ConcordClient? _patientClient;

    public Invocation(ParseResult parsed)
        : this(parsed, ((CliInvocationConfiguration)parsed.InvocationConfiguration).Host) { }

    public Invocation(ParseResult parsed, CliHost host)
    {
        Parsed = parsed;
        Host = host;
        Global = ((ConcordCommand)parsed.RootCommandResult.Command).Global;
        _context = new(() => ContextChoice.Of(Global, parsed, Host));
        _notice = new(this);
        var noColor = parsed.GetValue(Global.NoColor);
        Screen = Host.Screen(noColor);
        ErrorScreen = Host.ErrorScreen(noColor);
    }

    public ParseResult Parsed { get; }

    public CliHost Host { get; }

    public GlobalOptions Global { get; }

    /// <summary>The context that gives what flags and variables leave open. Null if none applies.</summary>
    public SavedContext? Context => _context.Value;

    /// <summary>The session that the calls use. Null if they have other credentials, or none.</summary>
    public SavedSession? Session => Global.NamesCaller(Parsed, Host) ? null : Context?.Session;

    /// <summary>The warnings that are printed already.</summary>
    public HashSet<string> Told { get; } = [];

    public Screen Screen { get; }

    public Screen ErrorScreen { get; }

    /// <summary>
    /// The document that is sent to the server. An error can then show the line that is wrong.
    /// </summary>
    public SourceText? Source { get; set; }

    public IReadOnlyList<Uri> Endpoints =>
        Global.NamedEndpointsOf(Parsed, Host) ?? Context?.Endpoints ?? Global.EndpointsOf(Parsed, Host);

    public TimeSpan Timeout => Global.TimeoutOf(Parsed);

    public string? KeyFile => Global.TlsOf(Parsed, Host).KeyFile;

    public string Author => Global.AuthorOf(Parsed, Host);

    /// <summary>The value of <c>--author</c>, without its defaults.</summary>
    public string? GivenAuthor => Parsed.GetValue(Global.Author);

    /// <summary>The user that signs in with a password. Null if there is none.</summary>
    public async Task<string?> UserAsync(CancellationToken stop) =>
        Client.Options.Credentials is { IsToken: true }
            ? Json.Optional((await Client.Identities.WhoAmIAsync(new(), cancellationToken: stop)).User)
            : Client.Options.Credentials?.User;

    public ConcordClient Client => _client ??= Connect(Endpoints);

    /// <summary>For calls that may cover thousands of documents. Without --timeout they get two minutes.</summary>
    public ConcordClient PatientClient =>
        Parsed.GetResult(Global.Timeout) is null
            ? _patientClient ??= Connect(Endpoints, TimeSpan.FromMinutes(2))
            : Client;

    /// <summary>Whether the user wants JSON. False if the command has no such option.</summary>
    public bool WantsJson => OutputOption.Of(Parsed) == OutputFormat.Json;

    public T? Get<T>(Option<T> option) => Parsed.GetValue(option);

    /// <summary>The value of a required argument. The parser has checked that it is there.</summary>
    public T Get<T>(Argument<T> argument) => Parsed.GetRequiredValue(argument);

    public T? GetOptional<T>(Argument<T> argument) => Parsed.GetValue(argument);

    /// <summary>A session goes only to its context's endpoints, not to addresses that a server names.</summary>
    public bool WithholdsSession(IEnumerable<Uri> endpoints) => Session is not null && !Context!.Covers(endpoints);

    public ConcordClient Connect(
        IReadOnlyList<Uri> endpoints,
        TimeSpan? callTimeout = null,
        ConcordCredentials? credentials = null
    )
    {
        var tls = Global.TlsOf(Parsed, Host);
        var session = Session is null || WithholdsSession(endpoints) ? null : CredentialsOf(Context);
        return new(
            OptionsFor(endpoints, Context?.Complete(tls) ?? tls) with
            {
                Credentials = credentials ?? Global.CredentialsOf(Parsed, Host) ?? session,
                CallTimeout = callTimeout ?? Timeout,
                BeforeWrite = _notice.BeforeWrite,
            }
        );
    }

    /// <summary>Connects with exactly this context, whatever the flags and variables name.</summary>
    public ConcordClient Connect(SavedContext context) =>
        new(OptionsFor(context.Endpoints, context.Complete(new())) with { Credentials = CredentialsOf(context) });

    private static ConcordCredentials? CredentialsOf(SavedContext? context) =>
        ConcordCredentials.FromTokenOrFile(context?.Session?.Token, path: null);

    private ConcordClientOptions OptionsFor(IReadOnlyList<Uri> endpoints, ConcordTlsOptions tls) =>
        new()
        {
            Endpoints = endpoints,
            // Users expect that the first endpoint in their list is tried first.
            SpreadOverEndpoints = false,
            CallTimeout = Timeout,
            ConnectTimeout = ConnectTimeoutOf(Timeout, endpoints.Count),
            TimeProvider = Host.Time,
            Tls = tls,
        };

    /// <summary>
    /// One connection attempt gets a fifth of the call's time, so that further endpoints can be tried. A single
    /// endpoint gets half, because a TLS handshake can take seconds on a busy machine. An attempt gets at least 2 s if
    /// the call has that much.
    /// </summary>
    internal static TimeSpan ConnectTimeoutOf(TimeSpan timeout, int endpoints)
    {
        var share = timeout.Ticks / (endpoints == 1 ? 2 : 5);
        return TimeSpan.FromTicks(Math.Min(timeout.Ticks, Math.Max(share, 2 * TimeSpan.TicksPerSecond)));
    }

    public void WriteJson<T>(T value, JsonTypeInfo<T> type) => Json.Write(Host.Out, value, type);

    public async ValueTask DisposeAsync()
    {
        await (_client?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_patientClient?.DisposeAsync() ?? ValueTask.CompletedTask);
    }
}
