using Concord.Admission;
using Concord.Api.Errors;
using Concord.Api.Native.Rpc;
using Concord.Http.Calls;
using Concord.Protocol.V1;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Streams;
using Concord.Store;

namespace Concord.Api.Native.Registry.Rpc;

/// <summary>Executes the requests of a registration stream. A refusal is an answer, and the stream goes on.</summary>
internal static class RegisterAnswers
{
    public static RegisterResponse Heartbeat(RegistryStore store) =>
        new() { Heartbeat = new() { Revision = store.View().Revision } };

    public static RegisterResponse Of(InstanceLoss loss) =>
        new()
        {
            Service = loss.Service,
            Id = loss.Id,
            Refused = RpcErrors.Detail(loss.Reason),
        };

    /// <exception cref="StoreException">The client has to use another member.</exception>
    public static async ValueTask<RegisterResponse> ToAsync(
        RegisterRequest request,
        InstanceHolder instances,
        RegistryStore store,
        RequestMemory? memory,
        CancellationToken cancellation
    )
    {
        if (request.Heartbeat is not null)
        {
            return Heartbeat(store);
        }

        if (store.IsStalled())
        {
            // The lease keeps the instances until the client continues them at another member.
            throw StoreFailures.Stalled();
        }

        var answer = new RegisterResponse();
        try
        {
            switch (request)
            {
                case { Put: { } put }:
                    (answer.Service, answer.Id) = (put.Instance?.Service ?? "", put.Instance?.Id ?? "");
                    answer.Registered = await PutAsync(put, instances, memory, cancellation);
                    break;
                case { Report: { } report }:
                    (answer.Service, answer.Id) = (report.Service, report.Id);
                    var state = InstanceStates.From((int)report.State, "report.state");
                    var taken = instances.ReportAsync(report.Service, report.Id, state, report.Reason, cancellation);
                    answer.Taken = new() { Revision = await taken };
                    break;
                case { Remove: { } remove }:
                    (answer.Service, answer.Id) = (remove.Service, remove.Id);
                    var removed = instances.RemoveAsync(remove.Service, remove.Id, cancellation);
                    answer.Removed = new() { Revision = await removed };
                    break;
                default:
                    throw new RegistryException(
                        RegistryErrorCode.InvalidRequest,
                        "The request is empty.",
                        "request",
                        "Send put, report, remove or heartbeat."
                    );
            }
        }
        catch (RegistryException e)
        {
            answer.Refused = RpcErrors.Detail(e.Error);
        }
        catch (StoreException e) when (e.Failure == StoreFailure.DiskFull && !store.IsAlone() && instances.Count == 0)
        {
            // After a refusal, the client would try here again and again, although other members may have room.
            throw StoreFailures.DiskFullHere();
        }
        catch (StoreException e) when (e.Failure != StoreFailure.Stopped && store.HasLeader())
        {
            answer.Refused = RpcErrors.Detail(ApiError.Of(e));
        }

        return answer;
    }

    private static async Task<RegisterResponse.Types.Registered> PutAsync(
        RegisterRequest.Types.Put put,
        InstanceHolder instances,
        RequestMemory? memory,
        CancellationToken cancellation
    )
    {
        var registration = RegistryRequests.Registration(put.Instance) with
        {
            Nonce = put.Nonce,
            Attempt = put.Attempt,
        };
        if (registration.Persistent)
        {
            throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                "A persistent instance cannot be registered on a stream.",
                "instance.persistent",
                "Register it by RegisterInstance."
            );
        }

        // A list keeps instances that other streams have taken over, so the limit of the registry does not bound it.
        if (
            instances.BytesToAdd(registration) is { } bytes
            && memory?.TryHoldList(bytes > MemoryBudget.BytesPerCall / 2 ? bytes : 0) == false
        )
        {
            throw StoreException.Overloaded(MemoryBudget.ExhaustedMessage);
        }

        var ttl = RegistryNames.Number(
            put.TtlSeconds,
            RegistryLimits.TtlSecondsMin,
            RegistryLimits.TtlSecondsMax,
            RegistryLimits.TtlSecondsDefault,
            "ttl_seconds"
        );
        var registered = await instances.PutAsync(registration, put.Generation, ttl, cancellation);
        return new()
        {
            Generation = registered.Generation,
            Revision = registered.Revision,
            TtlSeconds = registered.TtlSeconds,
        };
    }
}
