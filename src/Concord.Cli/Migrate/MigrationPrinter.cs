using Concord.Cli.Output;
using Concord.Documents.Foreign;
using Concord.Documents.Model;
using Concord.Migration.Model;

namespace Concord.Cli.Migrate;

/// <summary>Prints a migration for people. Long lists are cut, except for the differences.</summary>
internal static class MigrationPrinter
{
    private const int ApplicationsShown = 40;
    private const int SourcesShown = 10;

    public static void Print(Screen screen, MigrationReport report)
    {
        PrintApplications(screen, report);
        PrintNames(screen, report.Names);
        PrintRemarks(screen, "Left out", report.LeftOut);
        PrintRemarks(screen, "Notes", report.Notes);
        PrintRemarks(
            screen,
            "Credentials",
            from document in report.Documents
            from key in document.Credentials
            select new Remark(
                $"{document.Path}  {key}",
                $"These look like credentials. To encrypt them, add --secrets{(report.DryRun ? "" : " --force")}."
            )
        );
        PrintRemarks(
            screen,
            "Existing configurations",
            from document in report.Documents
            where document.Effect == "changed"
            select new Remark(
                document.Path.ToString(),
                report.DryRun
                    ? "These have other content. Replacing it needs --force."
                    : "The drafts replace other content."
            )
        );
        PrintDifferences(screen, report);
        var drafts = report.Documents.Count(static one => one.Effect is "created" or "changed");
        var unchanged = report.Documents.Count > drafts ? $", {report.Documents.Count - drafts} unchanged" : "";
        screen.Line(
            report.DryRun
                ? $"Dry run: {Counted(drafts, "draft")} to make{unchanged}."
                : $"{Counted(drafts, "draft")} made{unchanged}."
        );
        if (report.PublishCommand is { } command)
        {
            screen.Line("Publish:  ", Ink.Strong(command));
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

    private static void PrintDifferences(Screen screen, MigrationReport report)
    {
        screen.Line();
        if (report.Differences.Count > 0)
        {
            var table = new TableView(new("CONFIGURATION"), new("KEY"), new("BEFORE"), new("IN CONCORD"), new("WHY"));
            foreach (var one in report.Differences)
            {
                table.Row(one.Path, Visible.Of(one.Key), Shown(one.Before), Shown(one.After), Visible.Of(one.Reason));
            }

            screen.Line(new Ink("Differences", Palette.Warning));
            screen.Table(table);
            screen.Line();
        }

        screen.Line(
            $"Compared {Counted(report.ComparedValues, "value")}: ",
            report.Differences.Count == 0
                ? new Ink("no differences.", Palette.Added)
                : new($"{Counted(report.Differences.Count, "difference")}.", Palette.Warning)
        );

        static string Shown(string? value) => Visible.Of(ConfigNames.Shorten(value ?? "-"));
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
