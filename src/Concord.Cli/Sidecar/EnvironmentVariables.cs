using System.CommandLine;
using System.Text;
using System.Text.RegularExpressions;

namespace Concord.Cli.Sidecar;

/// <summary>Turns settings into environment variables.</summary>
/// <param name="Allowed">The protected variables that settings may set.</param>
internal sealed partial record EnvironmentVariables(bool IsUpper, string Prefix, string[] Allowed, Action<string> Warn)
{
    /// <summary>Linux starts no program with a longer NAME=VALUE (MAX_ARG_STRLEN, less the final NUL).</summary>
    private const int VariableBytesMax = (128 << 10) - 1;

    /// <summary>Docker and kubectl read no longer line (Go's bufio.MaxScanTokenSize, less the line break).</summary>
    private const int LineBytesMax = (64 << 10) - 1;

    /// <summary>The option that gives <see cref="Allowed"/>.</summary>
    public string AllowedBy { get; init; } = "--allow";

    /// <summary>For a process. Dots and hyphens stay, because .NET's log categories need them.</summary>
    /// <exception cref="CommandException">A setting cannot be a variable.</exception>
    public SortedDictionary<string, string> Of(IEnumerable<KeyValuePair<string, string>> settings) =>
        Of(settings, keepsPunctuation: !IsUpper, VariableBytesMax);

    /// <summary>Assignments that a POSIX shell reads without expanding anything.</summary>
    /// <exception cref="CommandException">A setting cannot be a variable.</exception>
    public string ToScript(IEnumerable<KeyValuePair<string, string>> settings) =>
        string.Concat(Of(settings, keepsPunctuation: false).Select(one => $"{one.Key}={Quote(one.Key, one.Value)}\n"));

    /// <summary>For Docker's --env-file and kubectl's --from-env-file, which take all after '=' as the value.</summary>
    /// <exception cref="CommandException">A setting cannot be a line of such a file.</exception>
    public string ToEnvFile(IEnumerable<KeyValuePair<string, string>> settings) =>
        string.Concat(
            Of(settings, keepsPunctuation: !IsUpper, LineBytesMax)
                .Select(static one =>
                    one.Value.AsSpan().ContainsAny('\n', '\r')
                        ? throw new CommandException(
                            ExitCode.Failure,
                            $"{one.Key} has a line break, which an env file of Docker cannot hold.",
                            "Encode the value, or use 'concord run APP/ENV -- docker run -e NAME IMAGE'."
                        )
                        : $"{one.Key}={one.Value}\n"
                )
        );

    /// <summary>Variables with which a publisher could run code on the host, or redirect its connections.</summary>
    [GeneratedRegex(
        """
            ^( PATH | PATHEXT | COMSPEC | HOME | SHELL | TMPDIR | EDITOR | VISUAL | PAGER
             | IFS | CDPATH | FPATH | ZDOTDIR | SHELLOPTS | BASHOPTS | BASHPID | PS[0-4] | PROMPT | PROMPT_COMMAND
             | OPTIND | S?RANDOM | HISTCMD | SECONDS | MAILCHECK | MAILPATH
             | GCONV_PATH | GLIBC_TUNABLES | LOCPATH | NLSPATH | HOSTALIASES | (HTTPS?|ALL|NO)_PROXY
             | SSL_CERT_(FILE|DIR) | (CURL|REQUESTS)_CA_BUNDLE | SSLKEYLOGFILE | SSH_ASKPASS
             | GIT_(SSH|CONFIG|EXEC|ASKPASS|PAGER|EDITOR|EXTERNAL|PROXY).*
             | NODE_(OPTIONS|PATH|EXTRA_CA_CERTS|TLS_REJECT_UNAUTHORIZED)
             | CLASSPATH | (_|JDK_)?JAVA_(TOOL_OPTIONS|OPTIONS|OPTS|HOME)
             | (PYTHON|PERL|RUBY)[A-Z0-9]+ | GEM_(HOME|PATH) | PHPRC | PHP_INI_SCAN_DIR | LUA_(INIT|C?PATH)
             | ASPNETCORE_HOSTINGSTARTUPASSEMBLIES | CONCORD_.*
             | (LD|DYLD|BASH|DOTNET|CORECLR|COMPLUS|OPENSSL|XDG|NPM_CONFIG)_[^_].*
             )$
            """,
        RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace | RegexOptions.CultureInvariant
    )]
    private static partial Regex Protected();

    private SortedDictionary<string, string> Of(
        IEnumerable<KeyValuePair<string, string>> settings,
        bool keepsPunctuation,
        int bytesMax = int.MaxValue
    )
    {
        var variables = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var same in settings.GroupBy(one => NameOf(one.Key, keepsPunctuation)))
        {
            var (name, (key, value)) = (same.Key, same.First());
            if (same.FirstOrDefault(one => one.Value != value).Key is { } other)
            {
                throw new CommandException(ExitCode.Failure, $"'{key}' and '{other}' both set {name}.", "Rename one.");
            }

            if (value.Contains('\0', StringComparison.Ordinal))
            {
                throw new CommandException(
                    ExitCode.Failure,
                    $"'{key}' has a NUL character, which a variable cannot hold.",
                    "Remove it, or encode the value."
                );
            }

            if (Protected().IsMatch(name) && !Allowed.Contains(name))
            {
                throw new CommandException(
                    ExitCode.Failure,
                    $"'{key}' may not set {name}, which controls how programs run.",
                    $"Add {AllowedBy} {name}, or rename the key."
                );
            }

            if (Encoding.UTF8.GetByteCount($"{name}={value}") > bytesMax)
            {
                throw new CommandException(
                    ExitCode.Failure,
                    $"'{key}' is too long for a variable, which holds {bytesMax} bytes with its name.",
                    "Shorten it, or render it into a file."
                );
            }

            variables.Add(name, value);
        }

        return variables;
    }

    /// <summary>One pair of quotes, because dotenv libraries do not join quoted parts as a shell does.</summary>
    private string Quote(string name, string value)
    {
        if (!value.Contains('\'', StringComparison.Ordinal))
        {
            return $"'{value}'";
        }

        var escaped = string.Concat(
            value.Select(static one => one is '"' or '$' or '`' or '\\' ? $"\\{one}" : $"{one}")
        );
        if (escaped != value)
        {
            Warn($"{name} needs escapes, which a shell reads but Node does not. For Node, use JSON or 'concord run'.");
        }

        return $"\"{escaped}\"";
    }

    private string NameOf(string key, bool keepsPunctuation)
    {
        var joined = key.Replace(":", IsUpper ? "_" : "__", StringComparison.Ordinal);
        var name = string.Concat(
            (Prefix + (IsUpper ? joined.ToUpperInvariant() : joined)).Select(one =>
                char.IsAsciiLetterOrDigit(one) || (keepsPunctuation && one is '.' or '-' or > '\x7f') ? one : '_'
            )
        );
        return name.Length == 0 || char.IsAsciiDigit(name[0]) ? $"_{name}" : name;
    }
}

/// <summary>The options that choose the names of the variables.</summary>
internal sealed class VariableOptions
{
    private readonly Option<bool> _upper = new("--upper")
    {
        Description = "Name the variable for Db:Host DB_HOST instead of Db__Host",
    };
    private readonly Option<string?> _prefix = new("--prefix")
    {
        HelpName = "TEXT",
        Description = "Begin the name of each variable with this text",
    };
    private readonly Option<string[]> _allow = new("--allow")
    {
        HelpName = "VARIABLE",
        Description = "Let a setting replace a protected variable, such as PATH; may be given several times",
    };

    public void AddTo(Command command)
    {
        command.Add(_upper);
        command.Add(_prefix);
        command.Add(_allow);
    }

    public EnvironmentVariables Of(Invocation call, SidecarLog log) =>
        new(call.Get(_upper), call.Get(_prefix) ?? "", call.Get(_allow) ?? [], log.Warn);
}
