using System.Reflection;
using System.Reflection.Metadata;

namespace Concord.Precompile;

/// <summary>A method that a server has run. It is described by names, which stay valid in later builds.</summary>
/// <param name="Signature">The type of the result, and then those of the parameters, as they are declared.</param>
internal sealed record UsedMethod(
    UsedType Owner,
    string Name,
    bool IsStatic,
    UsedType[] Arguments,
    UsedType[] Signature
)
{
    /// <summary>Returns null for the few methods whose types have no simple description.</summary>
    public static UsedMethod? Of(MethodBase method)
    {
        var declared = method.Module.ResolveMethod(method.MetadataToken)!;
        ParameterInfo?[] signature = [(declared as MethodInfo)?.ReturnParameter, .. declared.GetParameters()];
        var arguments = method.IsGenericMethod ? method.GetGenericArguments() : [];
        return
            method.DeclaringType is { } owner
            && signature.All(static part => part is null || UsedType.CanDescribe(part.ParameterType))
            ? new(
                UsedType.Of(owner),
                method.Name,
                method.IsStatic,
                UsedType.Of(arguments),
                Array.ConvertAll(signature, UsedType.Declared)
            )
            : null;
    }
}

/// <summary>A type, with the parts that a signature has for it in ECMA-335, II.23.2.12.</summary>
internal sealed record UsedType(
    SignatureTypeCode Code,
    UsedType[] Parts,
    int Position = 0,
    string Assembly = "",
    string Name = "",
    bool IsValueType = false
)
{
    public static bool CanDescribe(Type type) =>
        !type.IsFunctionPointer
        && !type.IsVariableBoundArray
        && (!type.HasElementType || CanDescribe(type.GetElementType()!));

    /// <summary>The type of a parameter or result, with the modifiers that init and in add to a signature.</summary>
    /// <param name="parameter">Null for the result of a constructor.</param>
    public static UsedType Declared(ParameterInfo? parameter) =>
        (parameter?.GetRequiredCustomModifiers() ?? []).Aggregate(
            Of(parameter?.ParameterType ?? typeof(void)),
            static (type, modifier) => new(SignatureTypeCode.RequiredModifier, [Named(modifier), type])
        );

    public static UsedType[] Of(Type[] types) => Array.ConvertAll(types, Of);

    public static UsedType Of(Type type) =>
        type switch
        {
            { IsByRef: true } => new(SignatureTypeCode.ByReference, [Of(type.GetElementType()!)]),
            { IsPointer: true } => new(SignatureTypeCode.Pointer, [Of(type.GetElementType()!)]),
            { IsSZArray: true } => new(SignatureTypeCode.SZArray, [Of(type.GetElementType()!)]),
            { IsGenericParameter: true } => new(
                type.IsGenericTypeParameter
                    ? SignatureTypeCode.GenericTypeParameter
                    : SignatureTypeCode.GenericMethodParameter,
                [],
                type.GenericParameterPosition
            ),
            { IsGenericType: true } => new(
                SignatureTypeCode.GenericTypeInstance,
                [Named(type.GetGenericTypeDefinition()), .. Of(type.GetGenericArguments())]
            ),
            _ => Named(type),
        };

    // Generic code is shared by all classes, and __Canon stands for them. The compiler has it in its own assembly.
    private static UsedType Named(Type type) =>
        new(
            SignatureTypeCode.TypeHandle,
            [],
            Assembly: type.FullName == "System.__Canon" ? "System.Private.Canon" : type.Assembly.GetName().Name!,
            Name: type.FullName!,
            IsValueType: type.IsValueType
        );
}
