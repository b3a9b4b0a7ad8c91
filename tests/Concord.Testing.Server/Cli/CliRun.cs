using System.Text;
using Concord.Cli;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Cli;

/// <summary>One run of the command line in this process, with its output and its exit code.</summary>
internal sealed record CliRun(int ExitCode, string Out, string Error)
{
    /// <summary>A Tuesday at noon in UTC. All runs have this time.</summary>
    public static readonly DateTimeOffset Now = new(2026, 3, 10, 12, 0, 0, TimeSpan.Zero);

    public static Task<CliRun> OnTerminalAsync(FakeConcord server, int width, bool colors, params string[] args) =>
        new CliStart
        {
            Endpoint = server.Endpoint,
            IsTerminal = true,
            Width = width,
            NoColor = !colors,
        }.RunAsync(args);

    public static Task<CliRun> Async(FakeConcord server, params string[] args) =>
        new CliStart { Endpoint = server.Endpoint }.RunAsync(args);
}

/// <summary>The environment of a run.</summary>
internal sealed record CliStart
{
    public required string Endpoint { get; init; }

    public bool IsTerminal { get; init; }

    public bool IsTyped { get; init; }

    public int Width { get; init; } = 80;

    public bool NoColor { get; init; }

    public byte[] Input { get; init; } = [];

    /// <summary>Environment variables in addition to the endpoints.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    /// <summary>What a person types when the command asks for a password.</summary>
    public string? Secret { get; init; }

    /// <summary>Gets the link that the command opens, and its standard error so far.</summary>
    public Action<Uri, string>? Browser { get; init; }

    public CancellationToken Stop { get; init; }

    /// <summary>Is called after each output, with everything that was printed so far.</summary>
    public Action<string>? Printed { get; init; }

    /// <summary>It stands still by default. A command that must run into a time limit needs the real clock.</summary>
    public TimeProvider Time { get; init; } = new FakeTimeProvider(CliRun.Now);

    public async Task<CliRun> RunAsync(params string[] args)
    {
        using var output = new ObservedStream(Printed);
        var error = new StringWriter { NewLine = "\n" };
        using var host = new CliHost
        {
            OutStream = output,
            Out = new StreamWriter(output, new UTF8Encoding(false)) { NewLine = "\n" },
            Error = error,
            In = new MemoryStream(Input),
            OutIsTerminal = IsTerminal,
            ErrorIsTerminal = IsTerminal,
            IsTyped = () => IsTyped,
            ReadSecret = Secret is null ? null : () => Secret,
            OpenBrowser = link => Browser?.Invoke(link, error.ToString()),
            Width = Width,
            Variable = name =>
                name switch
                {
                    "CONCORD_ENDPOINTS" => Endpoint,
                    "NO_COLOR" when NoColor => "1",
                    _ => Variables.GetValueOrDefault(name),
                },
            DefaultAuthor = "ada@desk",
            Time = Time,
        };

        // A command that waits for the standing clock must fail its test, and not hang the whole run.
        var exitCode = await CommandLine.RunAsync(args, host, Stop).WaitAsync(TimeSpan.FromMinutes(5));
        await host.Out.FlushAsync();
        return new(exitCode, Encoding.UTF8.GetString(output.ToArray()), error.ToString());
    }

    private sealed class ObservedStream(Action<string>? printed) : MemoryStream
    {
        public override void Write(byte[] buffer, int offset, int count)
        {
            base.Write(buffer, offset, count);
            Tell();
        }

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            base.Write(buffer);
            Tell();
        }

        public override async ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            await base.WriteAsync(buffer, cancellationToken);
            Tell();
        }

        private void Tell() => printed?.Invoke(Encoding.UTF8.GetString(ToArray()));
    }
}
