using System.CommandLine;
using Concord.Cli.Config;
using Concord.Client.Cache;
using Concord.Client.Configs;

namespace Concord.Cli.Sidecar;

/// <summary>A command that delivers settings to a program that does not know Concord.</summary>
internal abstract class SidecarCommand : CliCommand
{
    private readonly Argument<ConfigurationView> _view = ConfigArguments.View();
    private readonly Option<Dictionary<string, string>> _labels = ConfigArguments.Labels();
    private readonly VariableOptions _variables = new();
    private readonly ReferenceOptions _references = new();
    private readonly Option<string?> _cacheDirectory = new("--cache-dir")
    {
        HelpName = "DIRECTORY",
        Description = "Where the last known good settings are kept. Default: the user's application data",
    };
    private readonly Option<bool> _cacheSecrets = new("--cache-secrets")
    {
        Description = "Keep the last known good settings even if they have secrets, in clear text",
    };

    protected SidecarCommand(string name, string description)
        : base(name, description) => Add(_view);

    /// <summary>The help lists the command's own options before the shared ones.</summary>
    protected void AddOptions(params Option[] own)
    {
        Array.ForEach(own, Add);
        _variables.AddTo(this);
        _references.AddTo(this);
        Add(_labels);
        Add(_cacheDirectory);
        Add(_cacheSecrets);
    }

    protected SidecarContext ContextOf(Invocation call)
    {
        var log = new SidecarLog(call.ErrorScreen);
        var directory = call.Get(_cacheDirectory);
        return new(
            call,
            call.Get(_view).With(call.Get(_labels)),
            log,
            _variables.Of(call, log),
            _references.Of(call, log),
            // Settings that suit one program are not known to be good for another.
            Path.Combine(string.IsNullOrWhiteSpace(directory) ? ConfigCacheFile.DefaultDirectory : directory, Name),
            call.Get(_cacheSecrets)
        );
    }
}

/// <summary>What the parts of a running <see cref="SidecarCommand"/> share.</summary>
internal sealed record SidecarContext(
    Invocation Call,
    ConfigurationView View,
    SidecarLog Log,
    EnvironmentVariables Variables,
    ExternalSecrets Secrets,
    string CacheDirectory,
    bool CachesSecrets
) : IDisposable
{
    public ConfigCacheFile Cache { get; } =
        new(CacheDirectory, View, Log)
        {
            AllowClearSecrets = CachesSecrets,
            SecretsRemedy = "To save them in clear text, add --cache-secrets",
        };

    public TimeProvider Time => Call.Host.Time;

    /// <summary>The pause before another attempt to reach the servers.</summary>
    public Task PauseAsync(CancellationToken stop) => Task.Delay(TimeSpan.FromSeconds(1), Time, stop);

    public void Dispose() => Secrets.Dispose();
}
