using Concord.Mvcc;

namespace Concord.Tests.Store;

/// <summary>Applies each command at once, but answers only when the test says so.</summary>
internal sealed class SlowStore(TimeProvider time) : BareStore(time)
{
    private int _proposed;

    public int Proposed => Volatile.Read(ref _proposed);

    public TaskCompletionSource Answers { get; set; } = new();

    public override async ValueTask<CommandResult> ProposeAsync(Command command, CancellationToken cancellation)
    {
        Interlocked.Increment(ref _proposed);
        var result = Apply(command);
        await Answers.Task.WaitAsync(cancellation);
        return result;
    }
}
