using Concord.Cli.Output;

namespace Concord.Cli.Production;

/// <summary>What to do with the files of <c>concord init</c>. The commands can be pasted into a shell.</summary>
internal static class NextSteps
{
    public static void AfterFounding(Screen screen, InitReport report)
    {
        Start(screen, report, "The cluster begins when all of them run.");
        SignIn(screen, report);
        screen.Line();
        screen.Line(
            Ink.Strong($"Keep {Visible.Of(Path.GetDirectoryName(report.CaFile)!)} safe, and off the members."),
            " It has the authority's key, root's password,"
        );
        screen.Line("and the master key, without which the secrets in a backup are lost.");
    }

    public static void AfterAdding(Screen screen, InitReport report, string initialCluster)
    {
        Start(screen, report, "It joins by itself.");
        SignIn(screen, report);
        screen.Line();
        screen.Line(
            Ink.Strong("3."),
            $" Put this line into {ClusterFiles.SettingsFile} of the other members. They need no restart."
        );
        screen.Line($"     initial-cluster: {initialCluster}");
    }

    public static void AfterRenewal(Screen screen, InitReport report)
    {
        screen.Line("Copy the two files of each folder over those of its member. No restart is needed.");
        foreach (var member in report.Members)
        {
            screen.Line($"     {Word(member.Folder)}", Ink.Dim($"    # to {member.Host}"));
        }

        screen.Line("Then check them with 'concord doctor'.");
    }

    private static void Start(Screen screen, InitReport report, string result)
    {
        screen.Line(Ink.Strong("1."), $" Copy each folder to its host, and start its server. {result}");
        foreach (var member in report.Members)
        {
            screen.Line(
                $"     concord-server --config-file {Word(Path.Join(member.Folder, ClusterFiles.SettingsFile))}",
                Ink.Dim($"    # on {member.Host}")
            );
        }
    }

    private static void SignIn(Screen screen, InitReport report)
    {
        screen.Line();
        screen.Line(Ink.Strong("2."), " Sign in, and check the cluster.");
        screen.Line($"     concord login --endpoints {Word(string.Join(',', report.Endpoints))} \\");
        screen.Line(
            $"       --cacert {Word(report.CaFile)} --user root --password-stdin <{Word(report.RootPasswordFile)}"
        );
        screen.Line("     concord doctor");
    }

    private static string Word(string text) =>
        Visible.Of(
            text.All(static one => char.IsLetterOrDigit(one) || "/._-:,".Contains(one, StringComparison.Ordinal))
                ? text
                : $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'"
        );
}
