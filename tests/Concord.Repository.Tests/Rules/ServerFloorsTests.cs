using System.Text.RegularExpressions;
using Mono.Cecil;

namespace Concord.Tests.Rules;

/// <summary>
/// Each folder of the server uses only folders below it, so that a reader can start anywhere. ARCHITECTURE.md lists the
/// folders from top to bottom. The test reads the references from the compiled assembly.
/// </summary>
public sealed partial class ServerFloorsTests
{
    private const string Root = "Concord.Server.";

    private static readonly string[] FromTheTop =
    [
        .. Floor().Matches(Repository.Read("ARCHITECTURE.md")).Select(static row => row.Groups["folder"].Value),
    ];

    [Fact]
    public void A_folder_uses_only_what_lies_below_it()
    {
        using var server = ModuleDefinition.ReadModule(Path.Combine(AppContext.BaseDirectory, "concord-server.dll"));
        var upwards = Arrows(server)
            .Select(static arrow => (arrow.From, arrow.To, From: FolderOf(arrow.From), To: FolderOf(arrow.To)))
            .Where(static arrow =>
                arrow.Item3 != arrow.Item4
                && Array.IndexOf(FromTheTop, arrow.Item4) < Array.IndexOf(FromTheTop, arrow.Item3)
            )
            .Select(static arrow => $"{arrow.Item1} uses {arrow.Item2}, but {arrow.Item4} lies above {arrow.Item3}")
            .Distinct()
            .ToList();

        Assert.True(upwards.Count == 0, string.Join("\n", upwards));
    }

    [Fact]
    public void The_picture_has_the_order_of_the_table()
    {
        var picture = Repository.Read("ARCHITECTURE.md").Split("## Folders of the server")[1].Split("```")[1];

        Assert.Equal(
            FromTheTop,
            picture
                .Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)
                .Where(static word => char.IsUpper(word[0]))
        );
    }

    /// <summary>The compiler copies the values of constants, so the assembly does not show such a use.</summary>
    [Fact]
    public void The_source_of_a_folder_names_no_namespace_above_it()
    {
        var upwards =
            from floor in FromTheTop.Index()
            from file in Repository.SourceFiles($"src/Concord.Server/{floor.Item}")
            from line in File.ReadLines(file)
            where !line.TrimStart().StartsWith("//", StringComparison.Ordinal)
            from name in QualifiedName().Matches(line)
            where FromTheTop.Take(floor.Index).Contains(name.Groups["folder"].Value) && IsNamespace(name)
            select $"{file}: {line.Trim()}";

        Assert.Empty(upwards);

        // A property may have the name of a folder. Then the next part is not in that folder.
        static bool IsNamespace(Match name) =>
            !name.Groups["part"].Success
            || (
                Repository.PathOf($"src/Concord.Server/{name.Groups["folder"]}/{name.Groups["part"]}") is var path
                && (Directory.Exists(path) || File.Exists(path + ".cs"))
            );
    }

    /// <summary>These types start the replica, change its voters or report its metrics.</summary>
    [Fact]
    public void Only_the_types_that_operate_the_replica_use_it()
    {
        using var server = ModuleDefinition.ReadModule(Path.Combine(AppContext.BaseDirectory, "concord-server.dll"));
        var users =
            from type in server.GetTypes()
            let name = Outermost(type)
            where IsInFolder(name) && Uses(type).SelectMany(Parts).Any(static part => part.Name == "LocalReplica")
            select name[Root.Length..];

        Assert.Equal(
            [
                "Administration.EngineJoining",
                "Administration.EngineKeeper",
                "Administration.MemberEditor",
                "Hosting.ConcordServer",
                "Telemetry.ReplicaInstruments",
            ],
            users.Distinct().Order(StringComparer.Ordinal)
        );
    }

    /// <summary>They use the interfaces of <c>Concord.Store</c>, so another store can order the changes.</summary>
    [Fact]
    public void The_other_folders_use_nothing_of_the_replica_or_of_Raft()
    {
        using var server = ModuleDefinition.ReadModule(Path.Combine(AppContext.BaseDirectory, "concord-server.dll"));
        var replicated =
            from type in server.GetTypes()
            let name = Outermost(type)
            where IsInFolder(name) && FolderOf(name) is not ("Administration" or "Hosting" or "Telemetry")
            from used in Uses(type).SelectMany(Parts)
            where used.Scope.Name is "Concord.Replica" or "Concord.Node" or "Concord.Raft"
            select $"{name} uses {used.FullName}";

        Assert.Equal("", string.Join("\n", replicated.Distinct()));
    }

    /// <summary>So another implementation than Raft can provide its commands.</summary>
    [Fact]
    public void The_state_machine_does_not_know_who_orders_its_commands()
    {
        using var node = ModuleDefinition.ReadModule(Path.Combine(AppContext.BaseDirectory, "Concord.Node.dll"));
        var state = node.GetTypes()
            .Where(static type => Outermost(type).StartsWith("Concord.Node.State.", StringComparison.Ordinal))
            .ToList();
        var used = state.SelectMany(Uses).SelectMany(Parts).Select(Outermost).ToHashSet();

        Assert.Contains("Concord.Mvcc.KeySpace", used);
        Assert.DoesNotContain(used, static type => type.StartsWith("Concord.Raft.", StringComparison.Ordinal));
    }

    [Fact]
    public void The_scan_sees_what_methods_use()
    {
        using var server = ModuleDefinition.ReadModule(Path.Combine(AppContext.BaseDirectory, "concord-server.dll"));
        var folders = Arrows(server).Select(static arrow => (FolderOf(arrow.From), FolderOf(arrow.To))).ToHashSet();

        Assert.Contains(("Hosting", "Settings"), folders);
        Assert.Contains(("Etcd", "Errors"), folders);
        Assert.Contains(server.GetTypes().SelectMany(Uses).SelectMany(Parts), static used =>
            used.Scope.Name == "Concord.Replica"
        );
    }

    private static string FolderOf(string type) => type[Root.Length..].Split('.')[0];

    /// <summary>The references between the types in the folders of the server.</summary>
    private static IEnumerable<(string From, string To)> Arrows(ModuleDefinition module) =>
        from type in module.GetTypes()
        let name = Outermost(type)
        where IsInFolder(name)
        from used in Uses(type).SelectMany(Parts).Where(part => part.Scope == module).Select(Outermost).Distinct()
        where used != name && IsInFolder(used)
        select (name, used);

    private static bool IsInFolder(string type) =>
        type.StartsWith(Root, StringComparison.Ordinal) && type[Root.Length..].Contains('.');

    private static string Outermost(TypeReference type) =>
        type.DeclaringType is { } outer ? Outermost(outer) : type.FullName;

    private static IEnumerable<TypeReference?> Uses(TypeDefinition type) =>
        [
            type.BaseType,
            .. type.Interfaces.Select(static one => one.InterfaceType),
            .. type.CustomAttributes.Select(static one => one.AttributeType),
            .. type.Fields.Select(static one => one.FieldType),
            .. type.Methods.SelectMany(Uses),
        ];

    private static IEnumerable<TypeReference?> Uses(MethodDefinition method) =>
        [
            method.ReturnType,
            .. method.Parameters.Select(static one => one.ParameterType),
            .. method.HasBody ? method.Body.Variables.Select(static one => one.VariableType) : [],
            .. method.HasBody ? method.Body.Instructions.SelectMany(static one => Uses(one.Operand)) : [],
        ];

    private static IEnumerable<TypeReference?> Uses(object? operand) =>
        operand switch
        {
            TypeReference type => [type],
            GenericInstanceMethod method => [method.DeclaringType, .. method.GenericArguments],
            MemberReference member => [member.DeclaringType],
            _ => [],
        };

    /// <summary>A list of orders refers to the list type and to the order type.</summary>
    private static IEnumerable<TypeReference> Parts(TypeReference? type) =>
        type switch
        {
            null or GenericParameter => [],
            GenericInstanceType generic => [generic.ElementType, .. generic.GenericArguments.SelectMany(Parts)],
            TypeSpecification made => Parts(made.ElementType),
            _ => [type],
        };

    // | `src/Apis/Concord.Api.Etcd/` | what it is |
    [GeneratedRegex(@"^\|\s*`src/Concord\.Server/(?<folder>\w+)/`", RegexOptions.Multiline)]
    private static partial Regex Floor();

    // Concord.Server.Registry, or Registry.Model.
    [GeneratedRegex(@"Concord\.Server\.(?<folder>\w+)|(?<![\w.])(?<folder>\w+)\.(?<part>\w+)\.")]
    private static partial Regex QualifiedName();
}
