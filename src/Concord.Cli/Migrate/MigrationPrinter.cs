using Concord.Cli.Output;
using Concord.Documents.Foreign;
using Concord.Documents.Model;
using Concord.Migration.Model;
using Concord.Migration.Planning;

namespace Concord.Cli.Migrate;

/// <summary>Prints a migration for people. Long lists are cut, except for the differences.</summary>
internal static class MigrationPrinter
{
    private const int ApplicationsShown = 40;
    private const int SourcesShown = 10;

    /// <param name="refusal">What to do, if the findings stop the migration.</param>
    public static void Print(Screen screen, MigrationReport report, string? refusal)
    {
        PrintApplications(screen, report);
        PrintNames(screen, report.Names);
        PrintRemarks(screen, "Left out", report.LeftOut);
        PrintRemarks(screen, "Notes", report.Notes);
        PrintRemarks(
            screen,
            "Secrets",
            from document in report.Documents
            from key in document.Credentials
            select new Remark(
                $"{document.Path}  {key}",
                "These look like passwords, and become secrets. Correct the list with --secret-key and --plain-key."
            )
        );
        PrintRemarks(
            screen,
            "Existing configurations",
            from document in report.Documents
            where document is { Effect: "changed", OnlyAdds: false }
            select new Remark(
                document.Path.ToString(),
                report.DryRun
                    ? "These have other content, which only --force replaces."
                    : "The drafts replace other content."
            )
        );
        PrintRemarks(screen, "Not in the export", report.NotInExport);
        PrintFindings(screen, report);
        screen.Line();
        var drafts = report.Documents.Count(static one => one.Effect is "created" or "changed");
        var unchanged = report.Documents.Count > drafts ? $", {report.Documents.Count - drafts} unchanged" : "";
        screen.Line(
            refusal is not null ? $"No drafts made. {refusal}"
            : report.DryRun ? $"Dry run: {Counted(drafts, "draft")} to make{unchanged}."
            : $"{Counted(drafts, "draft")} made{unchanged}."
        );
        if (report.PublishCommand is { } command)
        {
            screen.Line("Publish:  ", Ink.Strong(command));
        }

        PrintResult(screen, report);
    }

    public static void PrintFindings(Screen screen, MigrationReport report)
    {
        PrintRemarks(screen, "Not compared", report.NotCompared);
        if (report.Names.Count > 0)
        {
            var byClients = report.Differences.ToLookup(static one => one.OnlyOwnClients);
            PrintDifferences(screen, "Differences for the old clients", byClients[false]);
            PrintDifferences(screen, "Differences only for Concord's own clients", byClients[true]);
        }
        else
        {
            PrintDifferences(screen, "Differences", report.Differences);
        }
    }

    private static void PrintApplications(Screen screen, MigrationReport report)
    {
        var table = new TableView(
            new("APPLICATION", KeepWidth: true),
            new("ENVIRONMENTS"),
            new("CONFIGURATIONS"),
            new("SECRETS", Right: true)
        );
        var applications = report
            .Documents.Where(static one => one.Path.Application != NameList.Application)
            .GroupBy(static one => one.Path.Application)
            .ToList();
        foreach (var documents in applications.Take(ApplicationsShown))
        {
            table.Row(
                new(documents.Key, Palette.Name),
                string.Join(", ", documents.Select(static one => one.Path.Environment).Distinct()),
                string.Join(
                    ", ",
                    documents.Select(static one => one.Path.LocalName.Split($"@{Sections.Label}")[0]).Distinct()
                ),
                $"{documents.Sum(static one => one.Secrets.Count)}"
            );
        }

        screen.Table(table);
        PrintRest(screen, "", applications.Count - ApplicationsShown);
    }

    private static void PrintNames(Screen screen, IReadOnlyList<MigratedName> names)
    {
        if (names.Count > 0)
        {
            var table = new TableView(new("FOREIGN NAME", KeepWidth: true), new("DOCUMENTS"));
            foreach (var name in names.Take(ApplicationsShown))
            {
                table.Row(Visible.Of(name.Name), string.Join(", ", name.Documents));
            }

            screen.Line();
            screen.Table(table);
            PrintRest(screen, "", names.Count - ApplicationsShown);
        }
    }

    private static void PrintRemarks(Screen screen, string heading, IEnumerable<Remark> remarks)
    {
        var byText = remarks.ToLookup(static one => one.Text, static one => one.Source);
        if (byText.Count > 0)
        {
            screen.Line();
            screen.Line(Ink.Strong(heading));
        }

        foreach (var sources in byText)
        {
            screen.Line("  ", Visible.Of(sources.Key));
            foreach (var source in sources.Take(SourcesShown))
            {
                screen.Line("    ", Ink.Dim(Visible.Of(source)));
            }

            PrintRest(screen, "    ", sources.Count() - SourcesShown);
        }
    }

    private static void PrintDifferences(Screen screen, string heading, IEnumerable<Difference> differences)
    {
        if (differences.ToList() is [_, ..] all)
        {
            var table = new TableView(new("CONFIGURATION"), new("KEY"), new("BEFORE"), new("IN CONCORD"), new("WHY"));
            foreach (var one in all)
            {
                table.Row(
                    Visible.Of(one.Path),
                    Visible.Of(one.Key),
                    Shown(one.Before),
                    Shown(one.After),
                    Visible.Of(one.Reason)
                );
            }

            screen.Line();
            screen.Line(new Ink(heading, Palette.Warning));
            screen.Table(table);
        }

        static string Shown(string? value) => Visible.Of(ConfigNames.Shorten(value ?? "-"));
    }

    /// <summary>The last line says what was compared with what.</summary>
    private static void PrintResult(Screen screen, MigrationReport report)
    {
        var what = report.ComparedWith is { } old
            ? $"{Counted(old.Names, "name")} at {old.Url} with "
                + (old.WithPublished ? "what Concord serves now" : "Concord's drafts")
            : $"{Counted(report.ComparedValues, "value")} of the export with Concord's reading of it";
        var own = report.Names.Count > 0 ? report.Differences.Count(static one => one.OnlyOwnClients) : 0;
        var results = new List<string>();
        if (report.Differences.Count > 0)
        {
            results.Add(
                Counted(report.Differences.Count, "difference")
                    + (own > 0 ? $" ({own} only for Concord's own clients)" : "")
            );
        }

        if (report.NotCompared.Count > 0)
        {
            results.Add($"{report.NotCompared.Count} not compared");
        }

        var result = results.Count == 0 ? "no differences" : string.Join(", ", results);
        var (equal, unseen) = ("", "");
        if (report.ComparedWith is { } server)
        {
            equal = results.Count == 0 ? "" : $"{server.Equal} equal, ";
            result += server.Excluded.Count > 0 ? $", {server.Excluded.Count} left out by --exclude" : "";
            unseen = $" The old server cannot show: {string.Join("; ", server.Unseen)}.";
        }

        screen.Line(
            $"Compared {what}: {equal}",
            new Ink($"{result}.", results.Count == 0 ? Palette.Added : Palette.Warning),
            unseen
        );
    }

    private static void PrintRest(Screen screen, string indent, int count)
    {
        if (count > 0)
        {
            screen.Line(indent, Ink.Dim($"and {count} more; -o json lists all"));
        }
    }

    private static string Counted(int count, string noun) => $"{count} {noun}{(count == 1 ? "" : "s")}";
}
