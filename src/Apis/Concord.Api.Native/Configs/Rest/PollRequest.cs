using Microsoft.AspNetCore.Mvc;

namespace Concord.Api.Native.Configs.Rest;

/// <summary>The parameters that only polls have.</summary>
internal sealed class PollRequest
{
    [FromQuery(Name = "wait")]
    public string? Wait { get; init; }

    [FromQuery(Name = "retry")]
    public long? Retry { get; init; }

    [FromQuery(Name = "validator")]
    public string? Validator { get; init; }

    /// <summary>The version of the typed settings to which the client can apply a patch.</summary>
    [FromQuery(Name = "base")]
    public string? Base { get; init; }

    /// <summary>SERVICE/ID of a registration. See <see cref="HeldRegistration"/>.</summary>
    [FromQuery(Name = "renew")]
    public string? Renew { get; init; }

    [FromQuery(Name = "generation")]
    public long? Generation { get; init; }

    [FromQuery(Name = "renewIn")]
    public string? RenewIn { get; init; }
}
