using System.CommandLine;
using System.Globalization;
using System.Security.Cryptography;
using Concord.Cli.Sidecar;

namespace Concord.Cli.Kubernetes;

internal sealed class SyncKubernetesCommand : CliCommand
{
    private const string PodAccount = "/var/run/secrets/kubernetes.io/serviceaccount";

    private readonly Option<string[]> _namespaces = new("--namespace")
    {
        HelpName = "NAME[=APP[/ENV],…]",
        Description =
            "A namespace to serve; may be given several times. "
            + $"The sync signs in to Concord as its ServiceAccount {NamespaceSync.Reader}. "
            + "With a list, the sync reads only those applications, and uses this command's credentials instead",
        Required = true,
    };
    private readonly Option<string?> _server = new("--api-server")
    {
        HelpName = "URL",
        Description = "The API server. Default: that of the pod, or else that of kubectl's present context",
    };
    private readonly Option<string?> _account = new("--service-account-dir")
    {
        HelpName = "DIRECTORY",
        Description =
            "The directory with the files 'token' and 'ca.crt' for an API server with https. Default: that of the pod",
    };
    private readonly Option<string?> _lease = new("--lease")
    {
        HelpName = "NAMESPACE/NAME",
        Description = "The Lease that elects the active replica. Default: concord-sync in the first namespace",
    };
    private readonly Option<string?> _cluster = new("--cluster")
    {
        HelpName = "NAME",
        Description =
            "A suffix for each workload's host name, WORKLOAD.NAMESPACE, to tell several Kubernetes clusters apart",
    };
    private readonly Option<string?> _metrics = new("--listen-metrics")
    {
        HelpName = "[IP]:PORT",
        Description = "Serves /livez, /readyz and /metrics there, without authentication. Default: off",
    };
    private readonly Option<TimeSpan?> _startTime = TimeOption.Create(
        "--start-time",
        "How long all pods must stay ready before a release is applied. Default: 10s",
        canBeZero: true
    );
    private readonly Option<TimeSpan?> _collectInterval = TimeOption.Create(
        "--collect-interval",
        "How often unused Secrets are deleted. Default: 10m"
    );

    public SyncKubernetesCommand()
        : base("kubernetes", "Give annotated workloads their settings as Secrets, until Ctrl-C.") =>
        Array.ForEach<Option>(
            [_namespaces, _server, _account, _lease, _cluster, _metrics, _startTime, _collectInterval],
            Add
        );

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord sync kubernetes --namespace shop --namespace billing",
        "concord sync kubernetes --namespace shop=orders/prod --listen-metrics 127.0.0.1:8081",
    ];

    protected override ExitCode WhenInterrupted => ExitCode.Ok;

    public override TimeSpan StopTimeOf(ParseResult parsed) => TimeSpan.FromSeconds(10);

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var spaces = Array.ConvertAll(call.Get(_namespaces)!, NamespaceGrant.Parse);
        if (spaces.CountBy(static one => one.Name).FirstOrDefault(static one => one.Value > 1).Key is { } twice)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"--namespace has {twice} twice.",
                "Join its lists with a comma."
            );
        }

        var leaseName = (call.Get(_lease) ?? $"{spaces[0].Name}/concord-sync").Split('/');
        if (leaseName.Length != 2 || !leaseName.All(NamespaceGrant.IsName))
        {
            throw new CommandException(ExitCode.Usage, $"--lease is '{call.Get(_lease)}'.", "Write NAMESPACE/NAME.");
        }

        var log = new SidecarLog(call.ErrorScreen);
        using var port = call.Get(_metrics) is { } address ? new HealthPort(address) : null;
        var server = call.Get(_server) ?? ServerOfPod(call.Host);
        if (server is null && call.Get(_account) is not null)
        {
            throw new CommandException(
                ExitCode.Usage,
                "--api-server is missing, and this is not a pod.",
                "Add it, or leave out --service-account-dir to use kubectl's context."
            );
        }

        await using var proxy = server is null ? await KubectlProxy.StartAsync(log, stop) : null;
        using var api = server is null
            ? new KubernetesApi(new("http://localhost"), null, socket: proxy!.Socket)
            : Connect(call, server);
        var context = new SyncContext(
            call,
            api,
            log,
            call.Get(_cluster),
            call.Get(_startTime) ?? TimeSpan.FromSeconds(10),
            call.Get(_collectInterval) ?? TimeSpan.FromMinutes(10),
            call.Host.Time
        );
        var lease = new LeaderLease(context, leaseName[0], leaseName[1]);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        List<Task> tasks = [];
        if (port is not null)
        {
            log.Note($"Probes and metrics are at http://{port.Address}.");
            tasks.Add(port.ServeAsync(context.Health, end.Token));
        }

        if (proxy is not null)
        {
            tasks.Add(proxy.WatchAsync(end.Token));
        }

        tasks.Add(ElectAsync(context, lease, spaces, end.Token));
        await Task.WhenAny(tasks);
        await end.CancelAsync();
        await Task.WhenAll(tasks);
        return ExitCode.Ok;
    }

    private static async Task ElectAsync(
        SyncContext context,
        LeaderLease lease,
        NamespaceGrant[] spaces,
        CancellationToken stop
    )
    {
        try
        {
            while (true)
            {
                await lease.AcquireAsync(stop);
                await LeadAsync(context, lease, spaces, stop);
            }
        }
        catch (KubernetesException error)
        {
            throw new CommandException(
                error.Status is null ? ExitCode.Unavailable : ExitCode.Failure,
                error.Message,
                "Check --api-server, --lease and the rights of the ServiceAccount, or of kubectl's user."
            );
        }
    }

    private static async Task LeadAsync(
        SyncContext context,
        LeaderLease lease,
        NamespaceGrant[] spaces,
        CancellationToken stop
    )
    {
        var names = Array.ConvertAll(spaces, static one => one.Name);
        context.Health.Lead(names);
        context.Log.Note($"Serving the namespaces {string.Join(", ", names)}.");
        using var term = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task[] tasks =
        [
            lease.KeepAsync(term.Token),
            .. spaces.SelectMany(space => new NamespaceSync(context, space).Start(term.Token)),
        ];
        await Task.WhenAny(tasks);
        await term.CancelAsync();
        try
        {
            await Task.WhenAll(tasks);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            context.Log.Warn("This replica has lost the lease.");
        }
        finally
        {
            context.Health.StandBy();
            await lease.ReleaseAsync();
        }
    }

    private static string? ServerOfPod(CliHost host) =>
        host.Variable("KUBERNETES_SERVICE_HOST") is { Length: > 0 } address
        && ushort.TryParse(host.Variable("KUBERNETES_SERVICE_PORT"), CultureInfo.InvariantCulture, out var port)
            ? new UriBuilder("https", address, port).ToString()
            : null;

    /// <summary>Clusters name it in NO_PROXY by its network, which .NET does not understand.</summary>
    private static bool IsOfPod(Uri server, CliHost host) =>
        ServerOfPod(host) is { } own
        && (server == new Uri(own) || $"{server.Host}.".StartsWith("kubernetes.default.", StringComparison.Ordinal));

    private KubernetesApi Connect(Invocation call, string text)
    {
        if (
            !Uri.TryCreate($"{text.TrimEnd('/')}/", UriKind.Absolute, out var server)
            || server is not ({ Scheme: "https" } or { Scheme: "http", IsLoopback: true })
        )
        {
            throw new CommandException(
                ExitCode.Usage,
                $"--api-server is '{text}'.",
                "Write https://HOST:PORT. Secrets are sent there, so http is only for this host."
            );
        }

        try
        {
            return new(
                server,
                server.Scheme == "https" ? call.Get(_account) ?? PodAccount : null,
                IsOfPod(server, call.Host)
            );
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"--service-account-dir cannot be read: {error.Message}",
                "Name a directory with 'token' and 'ca.crt'."
            );
        }
    }
}
