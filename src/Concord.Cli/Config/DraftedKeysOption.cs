using System.CommandLine;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

/// <summary>Narrows the targets of a release or a review to some of their drafted keys.</summary>
internal sealed class DraftedKeysOption : Option<string[]>
{
    public DraftedKeysOption()
        : base("--key")
    {
        HelpName = "KEY";
        Description = "Only these drafted keys or groups; * stands for any text. The others stay drafted";
        Arity = ArgumentArity.OneOrMore;
        AllowMultipleArgumentsPerToken = true;
    }

    public ReleaseTarget[] Narrow(Invocation call, IEnumerable<ReleaseTarget> targets) =>
        [.. targets.Select(target => target with { Keys = call.Parsed.GetValue(this) ?? [] })];
}
