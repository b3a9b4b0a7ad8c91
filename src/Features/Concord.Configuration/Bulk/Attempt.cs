using Concord.Documents.Model;

namespace Concord.Configuration.Bulk;

/// <summary>Turns a refusal into a value, because it stops only one part of an apply.</summary>
internal static class Attempt
{
    /// <summary>Null if the step passes.</summary>
    public static ConfigError? Of(Action step)
    {
        try
        {
            step();
            return null;
        }
        catch (ConfigException e)
        {
            return e.Error;
        }
    }
}
