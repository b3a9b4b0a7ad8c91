using Concord.Cli.Development;
using Concord.Cli.Output;
using Concord.Protocol.V1;

namespace Concord.Tests.Cli;

public sealed class LocalInstancesTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Commands_see_each_others_instances_until_they_end()
    {
        using var caller = Open();
        using (var other = Open())
        {
            other.Register(new() { Service = "stock", Id = "a" });

            var found = Assert.Single(caller.List());
            Assert.Equal(("dev", 100, InstanceState.Passing), (found.Environment, found.Weight, found.State));
        }

        Assert.Empty(caller.List());
    }

    [Fact]
    public void The_files_of_a_killed_command_count_for_nothing_and_are_removed()
    {
        using var caller = Open();
        caller.Register(new() { Service = "stock", Id = "a" });
        var own = Directory.GetFiles(_folder.Path);
        File.Copy(
            Directory.GetFiles(_folder.Path, "*.instances1").Single(),
            Path.Join(_folder.Path, "dead.instances1")
        );
        File.WriteAllText(Path.Join(_folder.Path, "dead.lock"), "");

        Assert.Single(caller.List());
        Assert.Equal(own.Order(), Directory.GetFiles(_folder.Path).Order());
    }

    [Fact]
    public void A_program_that_stops_leaves_the_registration_of_its_successor_alone()
    {
        using var local = Open();
        var old = local.Register(new() { Service = "stock", Id = "a" });
        var successor = local.Register(new() { Service = "stock", Id = "a" });

        local.Change("stock", "a", old, state: null);
        local.Change("stock", "a", successor, InstanceState.Warning);

        Assert.Equal(InstanceState.Warning, Assert.Single(local.List()).State);
    }

    private LocalInstances Open() =>
        new(
            _folder.Path,
            "dev",
            new(new Screen(TextWriter.Null, isTerminal: false, colors: false, 80, TimeProvider.System))
        );
}
