using System.Text;

namespace Concord.Cli.Output;

/// <summary>
/// Commands write UTF-8, but a Windows console decodes with its code page. The shell shares that setting, so it is
/// switched only while the command runs.
/// </summary>
internal sealed class Utf8Console : IDisposable
{
    private readonly Encoding _former;
    private readonly Action<Encoding> _set;

    public Utf8Console(Encoding former, Action<Encoding> set)
    {
        (_former, _set) = (former, set);
        Use(new UTF8Encoding(encoderShouldEmitUTF8Identifier: false));
    }

    public static Utf8Console? OfProcess() =>
        OperatingSystem.IsWindows() ? new(Console.OutputEncoding, static one => Console.OutputEncoding = one) : null;

    public void Dispose() => Use(_former);

    private void Use(Encoding encoding)
    {
        try
        {
            _set(encoding);
        }
        catch (IOException)
        {
            // A service has no console. Its pipes and files get UTF-8 anyway.
        }
    }
}
