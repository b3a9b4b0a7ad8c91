using System.Collections.Concurrent;
using Concord.Cli.Errors;
using Concord.Cli.Sidecar;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;
using Concord.Shared.Routing;
using PollForm = Concord.Protocol.V1.GetLocalViewRequest.Types.PollForm;

namespace Concord.Cli.Development;

/// <summary>
/// Gets the views that a developer's program asks for. The server merges the local values into them. It asks again
/// every second instead of subscribing, so the server knows no instance that it could list, ask or make a canary.
/// </summary>
internal sealed class DevSettings(Invocation call, ConfigurationView own, LocalOverrides overrides, SidecarLog log)
{
    /// <summary>The time between two looks at what is on this machine.</summary>
    public static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan AskInterval = TimeSpan.FromSeconds(1);

    private readonly Protocol.V1.Development.DevelopmentClient _server = new(call.Client.Invoker);

    /// <summary>The notes and warnings that are printed already.</summary>
    private readonly ConcurrentDictionary<string, bool> _told = [];
    private volatile bool _isFollowed;

    public TimeProvider Time => call.Host.Time;

    /// <summary>The program reads its settings with a library, so it needs no restart for a change.</summary>
    public bool IsFollowed => _isFollowed;

    /// <summary>The view of the command line. It fails for wrong local flags too.</summary>
    /// <exception cref="ConcordException">The server refuses it, or none answers.</exception>
    public async Task<Reader> CheckAsync(CancellationToken stop)
    {
        var reader = new Reader(this, own.ToMessage(), PollForm.None);
        await reader.NextAsync(stop);
        await new Reader(this, (own with { Names = [FlagDocuments.Name] }).ToMessage(), PollForm.None).NextAsync(stop);
        return reader;
    }

    /// <summary>Whatever environment the program names, it gets that of the command line.</summary>
    public Reader Open(ViewId asked, PollForm form)
    {
        var isOwn = IsOwn(asked);
        if (isOwn && asked.Names is not [FlagDocuments.Name])
        {
            _isFollowed = true;
        }

        var name = $"{asked.Application}/{asked.Environment}";
        if (!Same(asked.Environment, own.Environment) && _told.TryAdd(name, true))
        {
            log.Note($"The program asks for {name}, and gets {asked.Application}/{own.Environment}.");
        }

        var view = new ViewId(asked) { Environment = own.Environment };
        foreach (var (label, value) in own.Labels.Where(_ => isOwn))
        {
            view.Labels[label] = value;
        }

        return new(this, view, form);
    }

    private static bool Same(string one, string other) => one.Equals(other, StringComparison.OrdinalIgnoreCase);

    private bool IsOwn(ViewId view) => Same(view.Application, own.Application);

    private LocalValues? LocalFor(ViewId view) => IsOwn(view) ? overrides.Current : null;

    /// <summary>All views of a program meet the same fault, and it is told once.</summary>
    private string Tell(ConcordException fault)
    {
        var text =
            !fault.IsTransient && ErrorReport.Of(fault, call) is { } report
                ? $"{report.Message} {report.Remedy}".TrimEnd()
                : "No server answers.";
        if (fault is ConcordServerException refused && ServerErrors.RefusesToken(refused))
        {
            // The command keeps the credentials of its start.
            text += " Then start 'concord dev' again.";
        }

        if (_told.TryAdd(text, true))
        {
            log.Warn($"The program keeps its settings. {text}");
        }

        return text;
    }

    private void Forget(string? fault) => _told.TryRemove(fault ?? "", out _);

    private async Task<GetLocalViewResponse> AskAsync(GetLocalViewRequest request, CancellationToken stop) =>
        // A split or a zone rule could take the calls away from the developer's own instances.
        request.View.Application == TrafficDocuments.RoutingApplication
        && request.PollForm == PollForm.None
            ? new()
            {
                Sources = "none",
                Settings = new() { Version = "none" },
            }
            : await _server.GetLocalViewAsync(request, cancellationToken: stop);

    /// <summary>Follows one view. Calls must not overlap.</summary>
    internal sealed class Reader(DevSettings settings, ViewId view, PollForm form)
    {
        private LocalValues? _asked;
        private long? _askedAt;
        private string? _fault;

        /// <summary>Null before the first answer.</summary>
        public GetLocalViewResponse? Answer { get; private set; }

        /// <summary>The local values that <see cref="Answer"/> contains.</summary>
        public LocalValues? Local { get; private set; }

        /// <summary>Returns the first answer at once, and later ones after a release or a local change.</summary>
        /// <exception cref="ConcordException">There is no first answer. A later fault is only a warning.</exception>
        public async Task<GetLocalViewResponse> NextAsync(CancellationToken stop)
        {
            while (true)
            {
                while (_askedAt is { } at && settings.Time.GetElapsedTime(at) < AskInterval && IsCurrent(_asked))
                {
                    await Task.Delay(LookInterval, settings.Time, stop);
                }

                (_asked, _askedAt) = (settings.LocalFor(view), settings.Time.GetTimestamp());
                var request = new GetLocalViewRequest
                {
                    View = view,
                    Local = _asked,
                    KnownSources = ReferenceEquals(_asked, Local) ? Answer?.Sources ?? "" : "",
                    PollForm = form,
                };
                try
                {
                    var answer = await settings.AskAsync(request, stop);
                    settings.Forget(Interlocked.Exchange(ref _fault, null));
                    if (answer.Sources != request.KnownSources)
                    {
                        Local = _asked;
                        return Answer = answer;
                    }
                }
                catch (ConcordException fault) when (Answer is not null)
                {
                    _fault = settings.Tell(fault);
                }
            }

            bool IsCurrent(LocalValues? local) => ReferenceEquals(local, settings.LocalFor(view));
        }
    }
}
