namespace Concord.Kernel;

/// <summary>
/// The last step of SplitMix64. The client package compiles this file too, because it cannot refer to the kernel.
/// Clients of different versions must choose the same instance for a key, so the function must never change.
/// </summary>
internal static class BitMixer
{
    public static ulong Mix(ulong value)
    {
        value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9;
        value = (value ^ (value >> 27)) * 0x94D049BB133111EB;
        return value ^ (value >> 31);
    }
}
