using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Concord.Cli.Sidecar;

namespace Concord.Cli.Kubernetes;

/// <summary>
/// A <c>kubectl proxy</c> for the present context, so every way to sign in that kubectl knows works. It listens on a
/// Unix socket in a private directory, because a port would give the user's rights to all local users.
/// </summary>
internal sealed class KubectlProxy : IAsyncDisposable
{
    private const string Kubectl = "kubectl";

    /// <summary>
    /// kubectl outlives Ctrl-C, because the sync still has to release its lease. If the sync is killed, its pipe
    /// closes, and the subshell ends kubectl and removes the directory in $0.
    /// </summary>
    private const string Guard = """
        trap '' INT HUP
        exec 3<&0
        { read -r _ <&3; kill $$; rm -rf "$0"; } >/dev/null 2>&1 &
        exec "$@" </dev/null 3<&-
        """;

    private readonly string _directory = Directory.CreateTempSubdirectory("concord-").FullName;
    private readonly Process _process;

    private KubectlProxy(string context, SidecarLog log)
    {
        string[] arguments = ["proxy", $"--context={context}", $"--unix-socket={Socket}"];
        _process = OperatingSystem.IsWindows()
            ? Start(Kubectl, arguments)
            : Start("/bin/sh", ["-c", Guard, _directory, Kubectl, .. arguments]);
        _process.ErrorDataReceived += (_, line) =>
        {
            if (line.Data is { Length: > 0 } text)
            {
                log.Warn($"kubectl: {text}");
            }
        };
        _process.BeginErrorReadLine();
    }

    public string Socket => Path.Combine(_directory, "api");

    /// <exception cref="CommandException">kubectl is missing, has no context, or ends.</exception>
    public static async Task<KubectlProxy> StartAsync(SidecarLog log, CancellationToken stop)
    {
        var config = await ReadConfigAsync(stop);
        var context = config.Text("current-context");
        log.Note($"Using kubectl's context {context}, with the cluster {config["clusters"]?[0].Text("name")}.");
        var proxy = new KubectlProxy(context, log);
        try
        {
            // It writes one line when it listens.
            if (await proxy._process.StandardOutput.ReadLineAsync(stop) is null)
            {
                await proxy.WatchAsync(stop);
            }

            return proxy;
        }
        catch
        {
            await proxy.DisposeAsync();
            throw;
        }
    }

    /// <summary>Fails when kubectl ends.</summary>
    public async Task WatchAsync(CancellationToken stop)
    {
        await _process.WaitForExitAsync(stop);
        throw new CommandException(
            ExitCode.Unavailable,
            $"'kubectl proxy' has ended with the exit code {_process.ExitCode}.",
            "Check that 'kubectl get pods' works, and start again."
        );
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        Directory.Delete(_directory, recursive: true);
        _process.Dispose();
    }

    private static async Task<JsonNode> ReadConfigAsync(CancellationToken stop)
    {
        const string Remedy = "Or name the API server with --api-server.";
        try
        {
            using var view = Start(Kubectl, ["config", "view", "--minify", "--output=json"]);
            var output = await Task.WhenAll(
                view.StandardOutput.ReadToEndAsync(stop),
                view.StandardError.ReadToEndAsync(stop)
            );
            await view.WaitForExitAsync(stop);
            return view.ExitCode == 0
                ? JsonNode.Parse(output[0])!
                : throw new CommandException(
                    ExitCode.Usage,
                    $"kubectl has no usable context: {output[1].Trim()}",
                    $"Choose one with 'kubectl config use-context'. {Remedy}"
                );
        }
        catch (Win32Exception error)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"This is not a pod, and kubectl cannot be started: {error.Message}",
                $"Install kubectl, and add it to PATH. {Remedy}"
            );
        }
    }

    private static Process Start(string program, string[] arguments) =>
        Launcher.Start(
            new(program, arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        );
}
