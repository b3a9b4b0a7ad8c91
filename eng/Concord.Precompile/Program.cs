using System.IO.Compression;
using System.Text.Json;
using Concord.Precompile;

if (args is ["remove-hints", var assemblies])
{
    OptimizationHints.RemoveIn(assemblies);
    return 0;
}

if (args is not [var folder, var path])
{
    Console.Error.WriteLine("Usage: Concord.Precompile FOLDER_OF_RECORDINGS PROFILE.mibc");
    Console.Error.WriteLine("       Concord.Precompile remove-hints FOLDER_OF_TRIMMED_ASSEMBLIES");
    return 2;
}

var methods = Directory
    .GetFiles(folder, "*.jsonl")
    .SelectMany(File.ReadLines)
    .CountBy(static line => line)
    .OrderBy(static line => line.Key, StringComparer.Ordinal)
    .Select(static line => (JsonSerializer.Deserialize<UsedMethod>(line.Key)!, Servers: line.Value))
    .ToList();
if (methods.Count == 0)
{
    Console.Error.WriteLine($"No server has recorded a method in {folder}.");
    return 1;
}

var profile = new ProfileWriter().Write(methods);
using var archive = new ZipArchive(File.Create(path), ZipArchiveMode.Create);
using var entry = archive.CreateEntry(Path.GetFileName(path) + ".dll", CompressionLevel.SmallestSize).Open();
profile.WriteContentTo(entry);
Console.WriteLine($"{path} lists {methods.Count} methods.");
return 0;
