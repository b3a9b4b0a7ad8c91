using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Api.Redis;

/// <summary>
/// Limits how long one command searches for keys without a place. A key that is not remembered needs all heads of its
/// environment and its imports. A missing key is never remembered, and one command may name twenty thousand of them.
/// </summary>
public sealed class ShortSearch(TimeProvider time)
{
    /// <summary>A usual key needs fewer steps, so a pause of the process does not make it wait for a place.</summary>
    private const int FewSteps = 32;

    private static readonly TimeSpan TimeMax = TimeSpan.FromMilliseconds(10);

    private int _steps;
    private long _began;

    /// <summary>Call this before each command.</summary>
    public void Reset() => _steps = 0;

    /// <summary>False if the command needs a place to go on.</summary>
    public bool TryStep()
    {
        if (++_steps == FewSteps)
        {
            _began = time.GetTimestamp();
        }

        return _steps <= FewSteps || time.GetElapsedTime(_began) <= TimeMax;
    }

    /// <summary>Null if the command needs a place to go on.</summary>
    public ViewLayers? LayersOf(ConfigState state, ViewKey name)
    {
        ViewLayers? layers = null;
        try
        {
            LongWork.Run(() => layers = ViewLayers.Of(state, name), Step);
            return layers;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    private void Step()
    {
        if (!TryStep())
        {
            throw new OperationCanceledException("The search needs a place.");
        }
    }
}
