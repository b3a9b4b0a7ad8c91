using Concord.Cli;

using var signals = new ProcessSignals();
using var host = CliHost.OfProcess(signals);
return await CommandLine.RunAsync(args, host, signals.Stop);
