namespace Concord.Registry.Views;

/// <summary>An answer that is made from a view and from data outside the registry, which can change too.</summary>
public interface IDerivedView
{
    /// <summary>Takes the place of <see cref="ResolvedInstances.Fingerprint"/>. Never 0.</summary>
    ulong FingerprintOf(ResolvedInstances view);

    /// <summary>Waits until the other data gives this view another fingerprint.</summary>
    Task WaitForChangeAsync(ResolvedInstances view, CancellationToken cancellation);
}
