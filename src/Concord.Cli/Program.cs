using Concord.Cli;
using Concord.Cli.Output;

// Disposed last, after the host has flushed its output.
using var console = Utf8Console.OfProcess();
using var signals = new ProcessSignals();
using var host = CliHost.OfProcess(signals);
return await CommandLine.RunAsync(args, host, signals.Stop);
