namespace Concord.Migration.Comparing;

/// <summary>The documents that Concord has already have masks instead of their secrets.</summary>
public interface IStoredSecrets
{
    bool HasMask(string text);

    /// <summary>Replaces the masks whose values are known.</summary>
    string Reveal(string text);
}
