using System.CommandLine.Invocation;
using Concord.Agent;
using Concord.Transport;

FatalErrorHandler.Watch("concord-agent");

var parsed = AgentCommand.Create(AgentProcess.RunAsync).Parse(args);
if (parsed.Action is ParseErrorAction wrong)
{
    // Print only the error, so that it is the last thing on the screen.
    wrong.ShowHelp = false;
    wrong.Invoke(parsed);
    await Console.Error.WriteLineAsync("'concord-agent --help' lists all options.");
    return 1;
}

return await parsed.InvokeAsync(new() { ProcessTerminationTimeout = null });
