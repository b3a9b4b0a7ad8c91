using System.Security.Authentication;
using Concord.Backups;
using Concord.Cli.Output;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Documents.Model;
using Concord.Migration.Model;
using Concord.Storage;

namespace Concord.Cli.Errors;

/// <summary>A failure as standard error shows it: what went wrong, where, and what to do. As text or as JSON.</summary>
internal sealed record ErrorReport
{
    public const string NoServer =
        "Is the server running? "
        + "Start one with 'concord-server --dev', or name others with --endpoints or CONCORD_ENDPOINTS.";

    public const string WrongPort =
        "Name the address that the server has for clients (--listen-client-urls, "
        + "usually port 2379) with --endpoints or CONCORD_ENDPOINTS; port 2380 is for members.";

    /// <summary>EPIPE: the program that reads our output (such as head or less) has ended.</summary>
    private const int BrokenPipe = 32;

    public required ExitCode ExitCode { get; init; }

    public required string Code { get; init; }

    public required string Message { get; init; }

    public string Field { get; init; } = "";

    public string Remedy { get; init; } = "";

    /// <summary>The line in the document, from 1; 0 if it is not known.</summary>
    public int Line { get; init; }

    public int Column { get; init; }

    /// <summary>The two releases of a conflict; 0 if there is no conflict.</summary>
    public long ExpectedRelease { get; init; }

    public long ActualRelease { get; init; }

    /// <summary>The words that would confirm the refused harms.</summary>
    public IReadOnlyList<string> Confirm { get; init; } = [];

    /// <summary>The configuration that the error is about, if the server named one.</summary>
    public ConfigurationPath? Path { get; init; }

    /// <summary>
    /// The report for an expected failure. Null for all others: those are bugs and must crash the process.
    /// </summary>
    public static ErrorReport? Of(Exception exception, Invocation call) =>
        exception switch
        {
            CommandException failure => new()
            {
                ExitCode = failure.ExitCode,
                Code = failure.Code ?? CodeOf(failure.ExitCode),
                Message = failure.Message,
                Remedy = failure.Remedy,
            },
            ConfigException { Error: var file } => Of(
                new CommandException(ExitCode.Usage, file.Message, file.Remedy),
                call
            ),
            ConcordServerException refused when ServerErrors.RefusesToken(refused) && call.Session is not null => Of(
                refused
            ) with
            {
                Message = $"Your session in the context '{call.Context!.Name}' has ended.",
                Remedy = $"Run 'concord login --context {call.Context.Name}'.",
            },
            ConcordServerException refused => Of(refused),
            ConcordUnavailableException { IsForeign: true } => new()
            {
                ExitCode = ExitCode.Unavailable,
                Code = "unavailable",
                Message = exception.Message,
                Remedy = WrongPort,
            },
            ConcordUnavailableException { TimedOut: false } when IsHandshake(exception) => new()
            {
                ExitCode = ExitCode.Unavailable,
                Code = "tls",
                Message = exception.Message,
                Remedy =
                    "Give the servers' certificate authority with --cacert, "
                    + "your own certificate with --cert and --key; write http:// for servers without TLS.",
            },
            ConcordUnavailableException => new()
            {
                ExitCode = ExitCode.Unavailable,
                Code = "unavailable",
                Message = exception.Message,
                Remedy = exception.Message.StartsWith("The token file", StringComparison.Ordinal)
                    ? $"Check {ConcordCredentials.TokenFileVariable}."
                    : NoServer,
            },
            MigrationException export => new()
            {
                ExitCode = ExitCode.Usage,
                Code = "invalid_export",
                Message = export.Message,
                Remedy = export.Remedy,
            },
            // The limits of exports and directories do not depend on the machine, and a container may be small.
            OutOfMemoryException => new()
            {
                ExitCode = ExitCode.Failure,
                Code = "too_large",
                Message = "The input is too large for the memory of this process.",
                Remedy = "Give it more memory, or fewer and smaller files at a time.",
            },
            BackupException backup => Of(
                new CommandException(
                    backup.Failure switch
                    {
                        BackupFailure.InvalidSettings => ExitCode.Usage,
                        BackupFailure.NotFound => ExitCode.NotFound,
                        BackupFailure.Denied => ExitCode.NotPermitted,
                        BackupFailure.Unreachable => ExitCode.Unavailable,
                        _ => ExitCode.Failure,
                    },
                    backup.Message
                ),
                call
            ),
            StorageDamagedException damaged => new()
            {
                ExitCode = ExitCode.Failure,
                Code = "damaged",
                Message = $"'{damaged.Path}' is damaged at byte {damaged.Offset}: {damaged.Found}",
                Remedy = "Use another backup.",
            },
            StorageMismatchException mismatch => new()
            {
                ExitCode = ExitCode.Failure,
                Code = "version",
                Message = mismatch.Message,
            },
            DiskException disk => new()
            {
                ExitCode = ExitCode.Failure,
                Code = "disk",
                Message = disk.Message,
            },
            IOException pipe when pipe.HResult == BrokenPipe => new()
            {
                ExitCode = ExitCode.Ok,
                Code = "",
                Message = "",
            },
            _ => null,
        };

    private static bool IsHandshake(Exception? exception) =>
        exception is not null
        && (exception is AuthenticationException or ObjectDisposedException || IsHandshake(exception.InnerException));

    public static ErrorReport Of(ConcordServerException refused)
    {
        var detail = refused.Detail;
        return new()
        {
            ExitCode = ServerErrors.ExitCodeOf(refused),
            Code = refused.Code,
            Message =
                ServerErrors.LacksUser(refused) ? "You are not signed in."
                : detail.Message.Length > 0 ? detail.Message
                : $"The server refused with the status {refused.Status}.",
            Field = detail.Field,
            Remedy = ServerErrors.RemedyOf(refused),
            Line = detail.Line,
            Column = detail.Column,
            ExpectedRelease = detail.ExpectedRelease,
            ActualRelease = detail.ActualRelease,
            Confirm = detail.Confirm,
            Path = detail.Id is { Application.Length: > 0, Environment.Length: > 0 } id
                ? new(id.Application, id.Environment, id.Name, id.Selector.ToDictionary())
                : null,
        };
    }

    public void Write(Invocation call)
    {
        if (Message.Length == 0)
        {
            return;
        }

        if (call.WantsJson)
        {
            Json.Write(call.Host.Error, new ErrorDocument(ErrorJson.Of(this)), OutputJson.Pretty.ErrorDocument);
            return;
        }

        WriteText(call.ErrorScreen, call.Source);
    }

    public void WriteText(Screen screen, SourceText? source)
    {
        WriteMessage(screen, new Ink("error: ", Palette.Problem), Message, Confirm);
        if (Line > 0 && source is not null)
        {
            SourceExcerpt.Write(screen, source, Line, Column);
        }

        if (Path is not null)
        {
            screen.Line(Ink.Dim("  configuration: "), Path.ToString());
        }

        // The remedy of a harm names its option.
        if (Field.Length > 0 && Confirm.Count == 0)
        {
            screen.Line(Ink.Dim("  field: "), Visible.Of(Field));
        }

        if (ExpectedRelease != ActualRelease)
        {
            screen.Line(
                Ink.Dim("  expected release: "),
                $"{ExpectedRelease}",
                Ink.Dim(", newest release: "),
                $"{ActualRelease}"
            );
        }

        if (Remedy.Length > 0)
        {
            screen.Line(Ink.Dim("  remedy: "), Visible.Of(Remedy));
        }
    }

    /// <summary>Only the rejections of instances have a line each. Other line breaks come from quoted values.</summary>
    public static void WriteMessage(Screen screen, Ink label, string message, IEnumerable<string> confirm)
    {
        var lines = confirm.Contains(Protocol.V1.Harms.Rejected) ? message.Split('\n') : [message];
        screen.Line(label, Visible.Of(lines[0]));
        foreach (var line in lines[1..])
        {
            screen.Line("  ", Visible.Of(line));
        }
    }

    private static string CodeOf(ExitCode exitCode) =>
        exitCode switch
        {
            ExitCode.Usage => "usage",
            ExitCode.Conflict => "conflict",
            ExitCode.NotFound => "not_found",
            ExitCode.Unavailable => "unavailable",
            ExitCode.NotPermitted => "not_permitted",
            _ => "failure",
        };
}
