namespace Concord.Storage;

internal static class DiskReading
{
    /// <summary>
    /// Reads stored data. A disk reports most damage itself, by failing to read the sector. So a failed read counts as
    /// damage and has the same remedies.
    /// </summary>
    /// <exception cref="StorageDamagedException">The disk cannot read the data.</exception>
    public static int ReadStored(this IDiskFile file, Span<byte> buffer, long offset)
    {
        try
        {
            return file.Read(buffer, offset);
        }
        catch (DiskException error)
        {
            throw new StorageDamagedException(file.Path, offset, error.Message);
        }
    }
}
