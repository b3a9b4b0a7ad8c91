using System.CommandLine;

namespace Concord.Cli.Contexts;

/// <summary>Decides whether a command uses a context. A session goes only to the endpoints of its context.</summary>
internal static class ContextChoice
{
    /// <summary>Null if the command connects as if there were no contexts.</summary>
    public static SavedContext? Of(GlobalOptions global, ParseResult parsed, CliHost host)
    {
        var endpoints = global.NamedEndpointsOf(parsed, host);
        if (global.ContextOf(parsed, host) is { } name)
        {
            var named = ContextFile.Read(host).Get(name);
            if (endpoints is null || named.Covers(endpoints))
            {
                return named;
            }

            // A flag wins over a variable. Otherwise, either choice could change the wrong cluster.
            return parsed.GetValue(global.Endpoints) is not null && parsed.GetValue(global.Context) is null
                ? null
                : throw Mismatch(name);
        }

        // A script's password must not go to the cluster that somebody has signed in to meanwhile.
        if (global.NamesCaller(parsed, host) || Current(host, isNeeded: endpoints is null) is not { } current)
        {
            return null;
        }

        // A client certificate can name a user too.
        var hasOtherCertificate =
            global.TlsOf(parsed, host).CertificateFile is { } file && Path.GetFullPath(file) != current.CertificateFile;
        return hasOtherCertificate || !current.Covers(endpoints ?? []) ? null : current;
    }

    public static CommandException Mismatch(string name) =>
        new(
            ExitCode.Usage,
            $"--endpoints or CONCORD_ENDPOINTS names other servers than the context '{name}'.",
            "Leave out one of them."
        );

    /// <summary>For a command that must reach members whose addresses the context lacks.</summary>
    public static string MembersRemedy(SavedContext context) =>
        $"Add the members' addresses with 'concord login --context {context.Name} --endpoints URL,URL', "
        + $"or use --context {context.Name} --user NAME:PASSWORD.";

    private static SavedContext? Current(CliHost host, bool isNeeded)
    {
        try
        {
            var file = ContextFile.Read(host);
            return file.Find(file.Current);
        }
        catch (CommandException) when (!isNeeded)
        {
            // A command that names its servers does not depend on this file.
            return null;
        }
    }
}
