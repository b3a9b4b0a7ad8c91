using Concord.Kernel;

namespace Concord.Registry.Model;

/// <summary>Why the registry refused a request.</summary>
public sealed record RegistryError(RegistryErrorCode Code, string Message, string Field, string Remedy)
    : RequestError(Message, Field, Remedy)
{
    public override ErrorKind Kind => Code.Kind();

    public override string Word => Code.Word();
}

public sealed class RegistryException(RegistryError error) : RequestException(error.Message)
{
    public RegistryException(RegistryErrorCode code, string message, string field, string remedy)
        : this(new RegistryError(code, message, field, remedy)) { }

    public override RegistryError Error { get; } = error;
}
