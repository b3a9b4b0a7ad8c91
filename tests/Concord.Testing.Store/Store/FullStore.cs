using Concord.Mvcc;
using Concord.Replica;
using Concord.Store;

namespace Concord.Tests.Store;

/// <summary>A store that can reach its quota.</summary>
internal sealed class FullStore(TimeProvider time) : BareStore(time)
{
    public bool IsFull { get; set; }

    public override ValueTask<CommandResult> ProposeAsync(Command command, CancellationToken cancellation) =>
        IsFull && CommandGrowth.Grows(command)
            ? throw StoreFailures.NoSpace(1000)
            : base.ProposeAsync(command, cancellation);

    public override ValueTask<CommandResult> ProposeOverQuotaAsync(Command command, CancellationToken cancellation) =>
        new(Apply(command));
}
