using System.Text.RegularExpressions;
using Concord.Server.CommandLine;
using Concord.Server.Hosting;
using Concord.Tests.Rules;

namespace Concord.Tests.Installing;

/// <summary>Tests the settings file of the Debian package, unchanged and with its examples switched on.</summary>
public sealed partial class DebianSettingsTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_is_one_of_the_servers(bool withExamples)
    {
        IEnumerable<string> lines = Repository.Read("deploy/debian/server.yaml").Split('\n');
        if (withExamples)
        {
            // An example follows the comment sign without a space, and replaces the setting with the same name.
            lines = lines
                .Where(line => !line.StartsWith("listen-client-urls", StringComparison.Ordinal))
                .Select(line => Example().Replace(line, ""));
        }

        var file = Path.GetTempFileName();
        try
        {
            // The reader only requires that the certificates exist.
            File.WriteAllLines(file, lines.Select(line => Certificate().Replace(line, file)));
            var flags = new Dictionary<string, string> { [ServerFlags.ConfigFile] = file };
            var (options, problems) = ServerOptionsReader.Read(flags, _ => null);

            Assert.Empty(problems);
            Assert.Equal("/var/lib/concord-server", options.DataDir);
            Assert.Equal(withExamples ? 3 : 1, options.InitialCluster.Count);
            Assert.True(options.FoundsWithRoot);
            ExposureCheck.RequireProtectedAddresses(options);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [GeneratedRegex(@"/etc/concord/\w+\.(crt|key)")]
    private static partial Regex Certificate();

    [GeneratedRegex("^#(?! )")]
    private static partial Regex Example();
}
