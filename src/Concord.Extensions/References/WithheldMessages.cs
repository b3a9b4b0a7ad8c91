using Concord.Extensions.Following;
using Concord.Extensions.Live;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace Concord.Extensions.References;

/// <summary>
/// Keeps resolved values out of logs and rejections. The binder, a validator or a listener may quote a part of a value,
/// or encode it. No search finds all such forms, so the whole message is withheld.
/// </summary>
internal static class WithheldMessages
{
    private const string Notice = "The message is withheld, because it may quote a resolved reference.";

    /// <summary>Replaces the error of options that have read a resolved value. It names the keys concerned.</summary>
    public static Exception OfOptions(
        Exception error,
        Type type,
        string name,
        ReadSet reads,
        IEnumerable<ConfigFollower> followers
    )
    {
        var message = OptionsFault.Describe(error);
        foreach (var follower in followers)
        {
            var data = ReadScope.DataOf(follower);
            if (reads.IsTouchedBy(follower, data.References.Keys) || data.References.IsQuotedIn(message))
            {
                var named = reads
                    .KeysOf(follower)
                    .Where(key => message.Contains(ConfigurationPath.GetSectionKey(key), StringComparison.Ordinal))
                    .Order(StringComparer.Ordinal)
                    .DefaultIfEmpty($"the settings of {type.Name}");
                return new OptionsValidationException(
                    name,
                    type,
                    [$"Binding or validation failed. Check {string.Join(", ", named)}. {Notice}"]
                );
            }
        }

        return error;
    }

    /// <summary>Replaces the error of a listener, which may have read any value. Its type and stack remain.</summary>
    public static Exception OfListener(Exception error, params IEnumerable<ConfigFollower> followers) =>
        followers.Any(static follower => follower.Data.References.Keys.Count > 0)
            ? new InvalidOperationException($"{error.GetType()}. {Notice}{Environment.NewLine}{error.StackTrace}")
            : error;
}
