namespace Concord.Client.Balancing;

/// <summary>How a call ended, as far as this tells something about the instance.</summary>
public enum CallOutcome
{
    /// <summary>The instance answered. An error of the request (HTTP 4xx) counts as an answer too.</summary>
    Success = 0,

    /// <summary>The instance was reached, but the call failed there: HTTP 5xx, or an incomplete answer.</summary>
    Failure = 1,

    /// <summary>The instance was not reached: the connection failed, or it was lost before the answer.</summary>
    ConnectionFailure = 2,

    /// <summary>
    /// The caller gave up before the answer: it cancelled the call, its time was up, or a hedged call was faster. The
    /// instance may work, so this counts as a failure only if the caller had waited for
    /// <see cref="OutlierOptions.AbandonedAfter"/>.
    /// </summary>
    Abandoned = 3,
}
