namespace Canary;

internal sealed class PoolOptions
{
    public int Size { get; set; }
}
