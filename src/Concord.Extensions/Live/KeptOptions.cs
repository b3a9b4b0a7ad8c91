using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Options;

namespace Concord.Extensions.Live;

/// <summary>
/// Keeps its first value, as the framework's <see cref="IOptions{TOptions}"/> does, and notes its keys.
/// </summary>
internal sealed class KeptOptions<
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T
>(IOptionsFactory<T> factory, LiveOptionsValidator validator) : IOptions<T>
    where T : class
{
    private object? _gate;
    private T? _value;

    /// <remarks>A validator may be the first reader. The settings that it judges must not be kept.</remarks>
    public T Value =>
        Volatile.Read(ref _value)
        ?? (
            ReadScope.IsJudging
                ? factory.Create(Options.DefaultName)
                : LazyInitializer.EnsureInitialized(ref _value, ref _gate, Make)
        );

    private T Make()
    {
        var reads = new ReadSet();
        var (options, error) = ReadScope.Record(reads, () => factory.Create(Options.DefaultName));
        if (error is not null)
        {
            ExceptionDispatchInfo.Throw(error);
        }

        validator.Keep(typeof(T), reads);
        return options;
    }
}
