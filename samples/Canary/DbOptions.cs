namespace Canary;

internal sealed class DbOptions
{
    public string Host { get; set; } = "";

    public int Port { get; set; }
}
