using System.CommandLine;

namespace Concord.Cli.Completion;

internal sealed class CompletionCommand : CliCommand
{
    /// <summary>
    /// The scripts ask the command itself: <c>concord "[suggest:N]" LINE</c> prints what can be typed at position N of
    /// LINE.
    /// </summary>
    private const string Bash = """
        _concord_complete() {
          local line=${COMP_LINE:0:COMP_POINT} one
          local word=${line##* }
          # Bash replaces only what follows the last ':' or '='.
          local kept=${word%"$2"}
          COMPREPLY=()
          while IFS= read -r one; do
            if [[ $one == "$word"* ]]; then COMPREPLY+=("${one#"$kept"}"); fi
          done < <(concord "[suggest:$COMP_POINT]" "$COMP_LINE" 2>/dev/null </dev/null)
          if [[ ${COMPREPLY[0]-} == *[/=] ]]; then compopt -o nospace; fi
        }
        complete -o default -F _concord_complete concord
        """;

    private const string Zsh = """
        _concord_complete() {
          local -a found
          found=("${(@f)$(concord "[suggest:$CURSOR]" "$BUFFER" 2>/dev/null </dev/null)}")
          compadd -- ${found:#*[/=]}
          compadd -S '' -- ${(M)found:#*[/=]}
        }
        compdef _concord_complete concord
        """;

    private const string PowerShell = """
        Register-ArgumentCompleter -Native -CommandName concord -ScriptBlock {
          param($word, $line, $position)
          concord "[suggest:$position]" "$line" 2>$null | ForEach-Object {
            [System.Management.Automation.CompletionResult]::new($_, $_, 'ParameterValue', $_)
          }
        }
        """;

    private static readonly string[] Shells = ["bash", "zsh", "pwsh"];

    private readonly Argument<string> _shell = new("bash|zsh|pwsh")
    {
        Description = "The shell that gets the completion",
        CustomParser = result =>
        {
            var shell = result.Tokens.Single().Value;
            if (Shells.Contains(shell))
            {
                return shell;
            }

            result.AddError($"'{shell}' is not supported: use bash, zsh or pwsh");
            return "";
        },
    };

    public CompletionCommand()
        : base("completion", "Print a script that completes commands, options and names in your shell.")
    {
        _shell.CompletionSources.Add(Shells);
        Add(_shell);
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["source <(concord completion bash)", "concord completion zsh > ~/.concord-completion.zsh"];

    protected override Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        call.Host.Out.Write(
            call.Get(_shell) switch
            {
                "bash" => Bash,
                "zsh" => Zsh,
                _ => PowerShell,
            }
        );
        call.Host.Out.Write('\n');
        return Task.FromResult(ExitCode.Ok);
    }
}
