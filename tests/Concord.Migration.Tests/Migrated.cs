using System.Text;
using Concord.Documents.Model;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Planning;
using Concord.Migration.Sources;

namespace Concord.Tests;

/// <summary>A migration of files in memory.</summary>
internal sealed class Migrated
{
    public Migrated(string system, params (string Path, string Text)[] files)
        : this(system, new MigrationOptions(), files) { }

    public Migrated(string system, MigrationOptions options, params (string Path, string Text)[] files)
    {
        var export = new Export(
            "orders",
            [.. files.Select(static file => new ExportFile(file.Path, () => Encoding.UTF8.GetBytes(file.Text)))]
        );
        Source = SourceSystems.Read(system, export, options);
        Plan = Planner.Plan(Source, State);
    }

    public SourceSet Source { get; }

    public MigrationPlan Plan { get; }

    public TargetState State { get; } = new() { AcceptsForeignNames = true };

    public string Differences => string.Join(", ", Plan.Differences.Select(static one => $"{one.Path} {one.Key}"));

    public string LeftOut => string.Join("; ", Source.LeftOut.Select(static one => one.Source));

    /// <summary>What a service gets, as KEY=VALUE in the order of the keys.</summary>
    public string this[string path] =>
        string.Join(
            ' ',
            State
                .Effective(PathOf(path))
                .OrderBy(static one => one.Key, StringComparer.Ordinal)
                .Select(static one => $"{one.Key}={one.Value.Text}")
        );

    public static ConfigPath PathOf(string path) => ConfigPath.Find(path) ?? ConfigPath.Parse(path + "/application");

    public PlannedDocument At(string path) => Plan.Documents.Single(one => one.Path == PathOf(path));
}
