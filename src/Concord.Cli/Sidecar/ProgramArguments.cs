using System.CommandLine;
using Concord.Cli.Services;
using Concord.Client.Configs;
using Concord.Client.Registry;

namespace Concord.Cli.Sidecar;

/// <summary>The program that a command runs, and the instance that it registers for it.</summary>
internal sealed class ProgramArguments
{
    private readonly Argument<string[]> _command = new("COMMAND")
    {
        Description = "The program and its arguments, after --",
        Arity = ArgumentArity.OneOrMore,
    };
    private readonly Option<string?> _register = new("--register")
    {
        HelpName = "SERVICE",
        Description = "Register the program as an instance of this service",
    };
    private readonly Option<ServiceEndpoint[]> _addresses = new("--address")
    {
        HelpName = "[NAME=]URL",
        Description = "With --register: the address of the program, such as http://10.0.0.1:8080",
        CustomParser = RegistrationArguments.ParseAddresses,
    };
    private readonly Option<string?> _id = new("--id")
    {
        HelpName = "ID",
        Description = "With --register: the id of the instance. Default: HOST:PORT",
    };

    public void AddTo(Command command)
    {
        command.Add(_command);
        command.Add(_register);
        command.Add(_addresses);
        command.Add(_id);
        command.Validators.Add(result =>
        {
            if (result.GetResult(_register) is null != result.GetResult(_addresses) is null)
            {
                result.AddError("--register and --address belong together");
            }

            if (result.GetResult(_command)?.Tokens is [{ Value: ['-', ..] } word, ..])
            {
                result.AddError($"there is no option '{word.Value}'");
            }
        });
    }

    public string[] CommandOf(Invocation call) => call.Get(_command);

    public InstanceRegistration? InstanceOf(Invocation call, ConfigurationView view) =>
        call.Get(_addresses) is [var first, ..] endpoints
            ? new()
            {
                Service = call.Get(_register)!,
                Id = call.Get(_id) ?? $"{first.Host.TrimStart(':')}:{first.Port}",
                Endpoints = endpoints,
                Environment = view.Environment,
                Zone = view.Labels.GetValueOrDefault("zone", ""),
                Version = view.Labels.GetValueOrDefault("version", ""),
            }
            : null;
}
