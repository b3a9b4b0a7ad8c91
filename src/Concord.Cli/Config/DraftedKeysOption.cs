using System.CommandLine;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

/// <summary>
/// Narrows the targets of a release or a review to some of their drafted keys. It hides the common option for the key
/// of a client certificate, so it also takes that file.
/// </summary>
internal sealed class DraftedKeysOption : Option<string[]>
{
    /// <summary>The option itself takes one word, because a target may follow it.</summary>
    private readonly Argument<string[]> _further = new("KEYS") { Hidden = true, Arity = ArgumentArity.ZeroOrMore };

    public DraftedKeysOption()
        : base("--key")
    {
        HelpName = "KEY…";
        Description =
            "Only these drafted keys or groups; * stands for any text. The others stay drafted. If you use a "
            + "client certificate, a value that names a file is taken as that certificate's private key";
    }

    /// <summary>The word of this option that is the key of a certificate, if the command has both.</summary>
    public static string? KeyFileOf(ParseResult parsed) =>
        parsed
            .CommandResult.Command.Options.OfType<DraftedKeysOption>()
            .SelectMany(one => parsed.GetValue(one) ?? [])
            .FirstOrDefault(File.Exists);

    /// <param name="targets">The last argument of the command. It passes on the words that have no '/'.</param>
    public void AddTo(Command command, Argument<ReleaseTarget[]> targets)
    {
        var parse = targets.CustomParser!;
        targets.CustomParser = result =>
        {
            if (result.GetResult(this) is not null)
            {
                result.OnlyTake(
                    Math.Max(
                        1,
                        result.Tokens.TakeWhile(static one => one.Value.Contains('/', StringComparison.Ordinal)).Count()
                    )
                );
            }

            return parse(result);
        };
        command.Add(this);
        command.Add(_further);
    }

    public ReleaseTarget[] Narrow(Invocation call, IEnumerable<ReleaseTarget> targets)
    {
        var named = call.Parsed.GetValue(this) ?? [];
        string[] keys = [.. named.Where(word => word != call.KeyFile), .. call.Parsed.GetValue(_further) ?? []];
        return [.. targets.Select(target => target with { Keys = keys })];
    }
}
