using Mono.Cecil;

namespace Concord.Tests.Rules;

/// <summary>Reads from a compiled assembly which types each of its types uses.</summary>
internal static class TypeUses
{
    /// <summary>Nested and compiler-generated types count as the type that declares them.</summary>
    public static HashSet<(string User, string Used)> Of(string assembly)
    {
        using var module = ModuleDefinition.ReadModule(Path.Combine(AppContext.BaseDirectory, assembly + ".dll"));
        return
        [
            .. from type in module.GetTypes()
            from used in Uses(type).SelectMany(Parts)
            select (Outermost(type), Outermost(used)),
        ];
    }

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
}
