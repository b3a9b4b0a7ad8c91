using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;

namespace Concord.Precompile;

/// <summary>
/// Writes a list of methods for .NET's compiler. The format (MIBC) is an assembly that never runs.
/// Its method AssemblyDictionary names groups, and a group is a method that loads the token of each of its members.
/// </summary>
internal sealed class ProfileWriter
{
    private readonly MetadataBuilder _metadata = new();
    private readonly MethodBodyStreamEncoder _bodies = new(new());
    private readonly Dictionary<(string Assembly, string? Type), EntityHandle> _references = [];
    private readonly Dictionary<BlobHandle, EntityHandle> _genericTypes = [];

    /// <param name="methods">The compiler sorts the code by the weight, so rare code can stay on the disk.</param>
    public BlobBuilder Write(IEnumerable<(UsedMethod Method, int Weight)> methods)
    {
        _metadata.AddModule(0, Text("Profile"), default, default, default);
        _metadata.AddAssembly(Text("Profile"), new(0, 0, 0, 0), default, default, default, default);
        var (firstField, firstMethod) = (
            MetadataTokens.FieldDefinitionHandle(1),
            MetadataTokens.MethodDefinitionHandle(1)
        );
        _metadata.AddTypeDefinition(default, default, Text("<Module>"), default, firstField, firstMethod);

        var group = new InstructionEncoder(new());
        foreach (var (method, weight) in methods)
        {
            LoadToken(group, Reference(method));
            group.LoadString(_metadata.GetOrAddUserString("ExclusiveWeight"));
            group.LoadConstantI4(weight);
            group.OpCode(ILOpCode.Pop);
        }

        // The compiler reads a group if it compiles the assemblies in the group's name. A composite has all of them.
        var dictionary = new InstructionEncoder(new());
        dictionary.LoadString(_metadata.GetOrAddUserString("System.Private.CoreLib;"));
        LoadToken(dictionary, Define("Group", group));
        dictionary.OpCode(ILOpCode.Pop);
        Define("AssemblyDictionary", dictionary);

        var file = new BlobBuilder();
        new ManagedPEBuilder(PEHeaderBuilder.CreateLibraryHeader(), new(_metadata), _bodies.Builder).Serialize(file);
        return file;
    }

    private static void LoadToken(InstructionEncoder code, EntityHandle method)
    {
        code.OpCode(ILOpCode.Ldtoken);
        code.Token(method);
    }

    private MethodDefinitionHandle Define(string name, InstructionEncoder code)
    {
        var signature = new BlobBuilder();
        new BlobEncoder(signature).MethodSignature().Parameters(0, static result => result.Void(), static _ => { });
        var body = _bodies.AddMethodBody(code);
        return _metadata.AddMethodDefinition(
            MethodAttributes.Static,
            default,
            Text(name),
            Blob(signature),
            body,
            default
        );
    }

    private EntityHandle Reference(UsedMethod method)
    {
        var signature = new BlobBuilder();
        new BlobEncoder(signature).MethodSignature(default, method.Arguments.Length, !method.IsStatic);
        signature.WriteCompressedInteger(method.Signature.Length - 1);
        var member = _metadata.AddMemberReference(
            Reference(method.Owner),
            Text(method.Name),
            Blob(signature, method.Signature)
        );
        if (method.Arguments.Length == 0)
        {
            return member;
        }

        var arguments = new BlobBuilder();
        new BlobEncoder(arguments).MethodSpecificationSignature(method.Arguments.Length);
        return _metadata.AddMethodSpecification(member, Blob(arguments, method.Arguments));
    }

    private EntityHandle Reference(UsedType type)
    {
        if (type.Code == SignatureTypeCode.TypeHandle)
        {
            return Reference(type.Assembly, TypeName.Parse(type.Name));
        }

        var blob = Blob(new(), type);
        return _genericTypes.TryGetValue(blob, out var known)
            ? known
            : _genericTypes[blob] = _metadata.AddTypeSpecification(blob);
    }

    /// <summary>Refers to a type, or to the assembly itself if there is no type.</summary>
    private EntityHandle Reference(string assembly, TypeName? type)
    {
        var key = (assembly, type?.FullName);
        if (_references.TryGetValue(key, out var known))
        {
            return known;
        }

        return _references[key] = type is null
            ? _metadata.AddAssemblyReference(Text(assembly), new(0, 0, 0, 0), default, default, default, default)
            : _metadata.AddTypeReference(
                Reference(assembly, type.IsNested ? type.DeclaringType : null),
                type.IsNested ? default : Text(type.Namespace),
                Text(TypeName.Unescape(type.Name))
            );
    }

    private void Append(BlobBuilder blob, ReadOnlySpan<UsedType> types)
    {
        foreach (var type in types)
        {
            if (type.Code == SignatureTypeCode.TypeHandle)
            {
                new SignatureTypeEncoder(blob).Type(Reference(type), type.IsValueType);
                continue;
            }

            blob.WriteByte((byte)type.Code);
            switch (type.Parts)
            {
                case []:
                    blob.WriteCompressedInteger(type.Position);
                    break;
                case [var element]:
                    Append(blob, [element]);
                    break;
                case [var modifier, var modified] when type.Code == SignatureTypeCode.RequiredModifier:
                    blob.WriteCompressedInteger(CodedIndex.TypeDefOrRefOrSpec(Reference(modifier)));
                    Append(blob, [modified]);
                    break;
                case [var generic, .. var arguments]:
                    Append(blob, [generic]);
                    blob.WriteCompressedInteger(arguments.Length);
                    Append(blob, arguments);
                    break;
            }
        }
    }

    private BlobHandle Blob(BlobBuilder beginning, params ReadOnlySpan<UsedType> types)
    {
        Append(beginning, types);
        return _metadata.GetOrAddBlob(beginning);
    }

    private StringHandle Text(string text) => _metadata.GetOrAddString(text);
}
