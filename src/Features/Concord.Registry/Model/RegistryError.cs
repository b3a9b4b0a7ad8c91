namespace Concord.Registry.Model;

/// <summary>
/// Describes why the registry refused a request. gRPC (in a trailer) and REST (as problem details) send all of it.
/// </summary>
/// <param name="Field">The field of the request that is wrong, as the proto file names it. Empty if no field
/// is.</param>
/// <param name="Remedy">What the caller can do. Never empty.</param>
public sealed record RegistryError(RegistryErrorCode Code, string Message, string Field, string Remedy);

/// <summary>Carries a <see cref="RegistryError"/> to the gRPC or REST code. Only that code catches it.</summary>
public sealed class RegistryException(RegistryError error) : Exception(error.Message)
{
    public RegistryException(RegistryErrorCode code, string message, string field, string remedy)
        : this(new RegistryError(code, message, field, remedy)) { }

    public RegistryError Error { get; } = error;
}
