using Concord.Configuration.Bulk;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Server.Demonstration;

/// <summary>The directory of <c>--load</c> cannot be served.</summary>
internal sealed class LoadException(string message) : Exception($"--load: {message.TrimEnd()}");

/// <summary>Publishes the directory of <c>--load</c> into a new, empty server.</summary>
internal static class DirectoryLoad
{
    /// <summary>The value of each secret, because the files have only masks.</summary>
    private const string Placeholder = "not-a-secret";

    /// <exception cref="LoadException">A file is not valid.</exception>
    public static async Task RunAsync(IServiceProvider services, string directory, CancellationToken cancellation)
    {
        ConfigFolder? folder = null;
        try
        {
            folder = new(directory);
            if (folder.Files.Count == 0)
            {
                throw new LoadException($"'{directory}' has no configuration files. {ConfigFolder.Layout}");
            }

            var store = services.GetRequiredService<ConfigStore>();
            var releases = new ConfigReleases(
                store,
                store.Time,
                services.GetRequiredService<ILogger<ConfigReleases>>()
            );
            var request = new ApplyRequest([.. folder.Applications.Select(Unmasked)], "--load", "The directory", "")
            {
                // Nothing runs yet that a change could harm.
                Confirmed = Confirmations.Of(Harms.All),
            };
            var report = await new ConfigApplier(store, releases, new(store, store.Time, releases)).ApplyAsync(
                request,
                cancellation
            );
            if (report.Parts.Select(static one => one.Error).OfType<ConfigError>().FirstOrDefault() is { } error)
            {
                throw new ConfigException(error);
            }
        }
        catch (ConfigException e)
        {
            var (path, line) = (e.Error.Path, e.Error.Line > 0 ? $", line {e.Error.Line}" : "");
            var place = path is not null && folder?.Files.GetValueOrDefault(path) is { } file ? $"{file}{line}: " : "";
            throw new LoadException($"{place}{e.Error.Message} {e.Error.Remedy}");
        }
    }

    /// <summary>The stamps of an export belong to another cluster.</summary>
    private static ApplicationFiles Unmasked(ApplicationFiles application) =>
        new(
            application.Name,
            [
                .. application.Files.Select(static one =>
                    one with
                    {
                        Document = one.Document.WithText(
                            SecretMask.Replace(one.Document.Text, static _ => Placeholder)
                        ),
                    }
                ),
            ],
            application.Schema,
            Stamp: ""
        );
}
