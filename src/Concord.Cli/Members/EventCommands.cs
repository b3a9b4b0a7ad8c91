using System.CommandLine;
using System.Text;
using Concord.Cli.Output;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Cli.Members;

internal static class EventCommands
{
    public static CommandGroup Create() =>
        new("event", "Send short events to all servers and agents.", new EventSendCommand(), new EventWatchCommand());
}

internal sealed class EventSendCommand : CliCommand
{
    private readonly Argument<string> _name = new("NAME") { Description = "The name of the event, 1 to 64 bytes" };
    private readonly Argument<string?> _payload = new("PAYLOAD")
    {
        Description = "Details, at most 512 bytes",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public EventSendCommand()
        : base(
            "send",
            "Send an event to every server and agent. Events are not stored: use them as a hint, not for data."
        )
    {
        Add(_name);
        Add(_payload);
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord event send deploy", "concord event send deploy 'orders 1.4.2'"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var payload = ByteString.CopyFromUtf8(call.GetOptional(_payload) ?? "");
        await call.Client.Gossip.SendEventAsync(
            new() { Name = call.Get(_name), Payload = payload },
            cancellationToken: stop
        );
        return ExitCode.Ok;
    }
}

internal sealed class EventWatchCommand : CliCommand
{
    private static readonly UTF8Encoding Strict = new(
        encoderShouldEmitUTF8Identifier: false,
        throwOnInvalidBytes: true
    );

    private readonly Argument<string[]> _names = new("NAME")
    {
        Description = "Only events with these names. Default: all",
        Arity = ArgumentArity.ZeroOrMore,
    };

    public EventWatchCommand()
        : base("watch", "Print events as they come, until Ctrl-C.")
    {
        Add(_names);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord event watch", "concord event watch deploy -o json"];

    /// <summary>A watch runs until the user stops it, so stopping it is success.</summary>
    protected override ExitCode WhenInterrupted => ExitCode.Ok;

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        using var watch = call.Client.Gossip.WatchEvents(
            new() { Names = { call.GetOptional(_names) ?? [] } },
            cancellationToken: stop
        );

        // The first message only confirms that the watch has begun.
        await foreach (var told in watch.ResponseStream.ReadAllAsync(stop).Skip(1))
        {
            var text = TextOf(told.Payload.Span);
            if (call.WantsJson)
            {
                Json.Write(
                    call.Host.Out,
                    new MemberEventJson(
                        told.Name,
                        text,
                        text is null ? Convert.ToBase64String(told.Payload.Span) : null,
                        told.Origin,
                        told.Time
                    ),
                    OutputJson.Lines.MemberEventJson
                );
            }
            else
            {
                call.Screen.Line(
                    $"{Visible.Of(told.Name)}  {Visible.Of(text ?? Convert.ToBase64String(told.Payload.Span))} "
                        + $" from {Visible.Of(told.Origin)}"
                );
            }

            await call.Host.Out.FlushAsync(stop);
        }

        return ExitCode.Ok;
    }

    private static string? TextOf(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return Strict.GetString(bytes);
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }
}
