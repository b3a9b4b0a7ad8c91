using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;

namespace Concord.IntegrationTests.Faults;

/// <summary>
/// A copy of the built server whose threads yield at random before and after locks and atomic changes. In half of the
/// cases they pause for a millisecond. So they run in orders that are very rare on a fast and idle machine. Nothing
/// else is changed.
/// </summary>
internal sealed class RestlessServer : IDisposable
{
    private static readonly HashSet<string> MeetingPlaces =
    [
        "System.Threading.Monitor",
        "System.Threading.Lock",
        "System.Threading.Lock/Scope",
        "System.Threading.Interlocked",
    ];

    private readonly TemporaryFolder _folder = new();

    public RestlessServer()
    {
        var built = Path.GetDirectoryName(Built.Server)!;
        foreach (var file in Directory.EnumerateFiles(built, "*", SearchOption.AllDirectories))
        {
            var copy = _folder[Path.GetRelativePath(built, file)];
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }

        Places = Directory.EnumerateFiles(_folder[""], "*oncord*.dll").Sum(Disturb);
    }

    public string Program => _folder[Path.GetFileName(Built.Server)];

    /// <summary>The number of places where threads yield.</summary>
    public int Places { get; }

    public void Dispose() => _folder.Dispose();

    private static int Disturb(string file)
    {
        // Writing a constant of an enum needs the assembly that defines the enum.
        using var resolver = new DefaultAssemblyResolver();
        resolver.AddSearchDirectory(Path.GetDirectoryName(Built.Server));
        using var module = ModuleDefinition.ReadModule(
            file,
            new ReaderParameters { InMemory = true, AssemblyResolver = resolver }
        );
        var giveWay = GiveWay(module);
        var places = 0;
        foreach (
            var body in module
                .GetTypes()
                .SelectMany(type => type.Methods)
                .Where(method => method.HasBody)
                .Select(method => method.Body)
        )
        {
            var calls = body.Instructions.Where(Meets).ToList();
            if (calls.Count == 0)
            {
                continue;
            }

            // The added code may move the target of a branch too far away for the short form of the instruction.
            body.SimplifyMacros();
            var code = body.GetILProcessor();
            foreach (var call in calls)
            {
                code.InsertBefore(call, code.Create(OpCodes.Call, giveWay));
                code.InsertAfter(call, code.Create(OpCodes.Call, giveWay));
            }

            body.OptimizeMacros();
            places += calls.Count;
        }

        // .ci/run adds native code. Cecil writes only the IL, so the headers must not announce more.
        module.Attributes = (module.Attributes | ModuleAttributes.ILOnly) & ~ModuleAttributes.ILLibrary;
        module.Architecture = TargetArchitecture.I386;
        module.Write(file);
        return places;
    }

    private static bool Meets(Instruction instruction) =>
        instruction.Operand is MethodReference method && MeetingPlaces.Contains(method.DeclaringType.FullName);

    /// <summary>One time in 64, the thread yields for up to a millisecond.</summary>
    private static MethodDefinition GiveWay(ModuleDefinition module)
    {
        var shared = module.ImportReference(typeof(Random).GetProperty(nameof(Random.Shared))!.GetMethod);
        var next = module.ImportReference(typeof(Random).GetMethod(nameof(Random.Next), [typeof(int)]));
        var method = new MethodDefinition(
            "GiveWay",
            MethodAttributes.Static | MethodAttributes.Assembly,
            module.TypeSystem.Void
        );
        var code = method.Body.GetILProcessor();
        var end = code.Create(OpCodes.Ret);
        code.Emit(OpCodes.Call, shared);
        code.Emit(OpCodes.Ldc_I4, 64);
        code.Emit(OpCodes.Callvirt, next);
        code.Emit(OpCodes.Brtrue, end);
        code.Emit(OpCodes.Call, shared);
        code.Emit(OpCodes.Ldc_I4, 2);
        code.Emit(OpCodes.Callvirt, next);
        code.Emit(OpCodes.Call, module.ImportReference(typeof(Thread).GetMethod("Sleep", [typeof(int)])));
        code.Append(end);
        var type = new TypeDefinition(
            "",
            "Restless",
            TypeAttributes.NotPublic | TypeAttributes.Abstract | TypeAttributes.Sealed,
            module.TypeSystem.Object
        );
        type.Methods.Add(method);
        module.Types.Add(type);
        return method;
    }
}
