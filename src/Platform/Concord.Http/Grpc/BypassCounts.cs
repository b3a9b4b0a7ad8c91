namespace Concord.Http.Grpc;

/// <summary>For an optional API whose calls bypass the middleware that counts them.</summary>
public sealed class BypassCounts
{
    /// <summary>Null if each call is timed or traced. No call may bypass the middleware then.</summary>
    public GrpcCallCounts? Counts { get; set; }
}
