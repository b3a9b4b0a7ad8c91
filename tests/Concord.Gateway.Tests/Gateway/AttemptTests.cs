using System.IO.Pipelines;
using System.Net.Sockets;
using System.Security.Authentication;
using Concord.Client.Balancing;
using Concord.Gateway.Admission;
using Concord.Gateway.Proxying;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Yarp.ReverseProxy.Forwarder;

namespace Concord.Tests.Gateway;

public sealed class AttemptTests
{
    /// <summary>
    /// All users leave an event stream at some time. An instance with only such streams must not look faulty because of
    /// that. But an instance that never answers must.
    /// </summary>
    [Theory]
    [InlineData(true, 200, CallOutcome.Success)]
    [InlineData(true, 500, CallOutcome.Failure)]
    [InlineData(false, 200, CallOutcome.Abandoned)]
    public void A_user_who_leaves_after_the_answer_has_begun_says_nothing_against_the_instance(
        bool hasAnswered,
        int status,
        CallOutcome expected
    )
    {
        using var pool = new EndpointPool("events");
        var context = new DefaultHttpContext { Response = { StatusCode = status } };
        var attempt = new Attempt(RequestReplay.Of(context, TimeProvider.System), pool.RetryBudget, retries: 2);
        if (hasAnswered)
        {
            attempt.Answers();
        }

        Assert.Equal(expected, attempt.OutcomeOf(context, new Left()));
    }

    /// <summary>A user once got a healthy instance ejected with five uploads that it refused.</summary>
    [Theory]
    [InlineData(true, 413, CallOutcome.Success)]
    [InlineData(true, 500, CallOutcome.Failure)]
    [InlineData(false, 200, CallOutcome.Failure)]
    public void The_status_counts_if_an_instance_stops_an_upload_after_its_answer(
        bool hasAnswered,
        int status,
        CallOutcome expected
    )
    {
        using var pool = new EndpointPool("uploads");
        var context = new DefaultHttpContext { Response = { StatusCode = status } };
        var attempt = new Attempt(RequestReplay.Of(context, TimeProvider.System), pool.RetryBudget, retries: 0);
        if (hasAnswered)
        {
            attempt.Answers();
        }

        Assert.Equal(expected, attempt.OutcomeOf(context, new StoppedUpload()));
    }

    [Theory]
    [InlineData("POST", true)]
    [InlineData("POST", false)]
    [InlineData("PUT", true)]
    [InlineData("PUT", false)]
    public async Task An_instance_is_not_blamed_for_a_body_that_the_user_withholds(string method, bool isSent)
    {
        using var pool = new EndpointPool("uploads");
        var body = new Pipe();
        var context = new DefaultHttpContext
        {
            Request =
            {
                Method = method,
                ContentLength = 1,
                Body = body.Reader.AsStream(),
            },
        };
        context.Features.Set<IHttpRequestBodyDetectionFeature>(new WithBody());
        var attempt = new Attempt(RequestReplay.Of(context, TimeProvider.System), pool.RetryBudget, retries: 2);
        Task reading = context.Request.Body.ReadAsync(new byte[1], TestContext.Current.CancellationToken).AsTask();

        await body.Writer.CompleteAsync(isSent ? null : new IOException("The user has left."));
        await reading.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );

        Assert.Equal(!isSent, attempt.IsUsersFault(CallOutcome.Abandoned, new Left()));
    }

    /// <summary>Many web servers close the connection when a request makes its handler fail.</summary>
    [Theory]
    [InlineData(HttpRequestError.ResponseEnded, CallOutcome.Failure)]
    [InlineData(HttpRequestError.ConnectionError, CallOutcome.ConnectionFailure)]
    public void An_instance_that_got_the_request_counts_as_reachable(HttpRequestError error, CallOutcome expected)
    {
        using var pool = new EndpointPool("shop");
        var context = new DefaultHttpContext();
        var attempt = new Attempt(RequestReplay.Of(context, TimeProvider.System), pool.RetryBudget, retries: 2);

        Assert.Equal(expected, attempt.OutcomeOf(context, new Broken(new HttpRequestException(error))));
    }

    [Fact]
    public void A_wrong_name_of_a_user_does_not_make_an_instance_unreachable()
    {
        using var pool = new EndpointPool("shop");
        var context = new DefaultHttpContext();
        var attempt = new Attempt(RequestReplay.Of(context, TimeProvider.System), pool.RetryBudget, retries: 2)
        {
            PreservesHost = true,
        };

        Assert.Equal(CallOutcome.Failure, Of(HttpRequestError.SecureConnectionError, new AuthenticationException()));

        // This request has waited for the handshake of another one.
        Assert.Equal(CallOutcome.Failure, Of(HttpRequestError.ConnectionError, new IOException()));
        Assert.Equal(CallOutcome.ConnectionFailure, Of(HttpRequestError.ConnectionError, new SocketException()));

        CallOutcome Of(HttpRequestError error, Exception cause) =>
            attempt.OutcomeOf(context, new Broken(new HttpRequestException(error, null, cause)));
    }

    [Fact]
    public void A_request_that_the_proxy_refuses_is_no_success_of_the_instance()
    {
        using var pool = new EndpointPool("shop");
        var context = new DefaultHttpContext { Response = { StatusCode = StatusCodes.Status400BadRequest } };
        var attempt = new Attempt(RequestReplay.Of(context, TimeProvider.System), pool.RetryBudget, retries: 2);

        Assert.Equal(CallOutcome.Abandoned, attempt.OutcomeOf(context, error: null));

        attempt.Answers();
        Assert.Equal(CallOutcome.Success, attempt.OutcomeOf(context, error: null));
    }

    [Fact]
    public void An_attempt_with_two_requests_leaves_no_name_of_TLS()
    {
        using var pool = new EndpointPool("shop");
        using var request = new HttpRequestMessage();
        var names = new TlsNames();
        var attempt = new Attempt(RequestReplay.Of(new DefaultHttpContext(), TimeProvider.System), pool.RetryBudget, 2);

        attempt.Connection = names.Begin("https://shop.example", request);
        attempt.Connection = names.Begin("https://shop.example", request);
        Assert.Equal(1, names.RequestsOf(TlsNames.Of(request)!));

        attempt.Connection = null;
        Assert.Equal(0, names.RequestsOf(TlsNames.Of(request)!));
    }

    /// <summary>The next instance once got the rest of the body, and stored it as the whole.</summary>
    [Theory]
    [InlineData(2, null, false, false)]
    [InlineData(2, 100_000, false, false)]
    [InlineData(2, 1, false, false)]
    [InlineData(2, 1, true, true)]
    [InlineData(1, null, false, true)]
    public async Task An_answer_is_not_dropped_while_the_body_can_still_get_lost(
        int version,
        int? length,
        bool isRead,
        bool expected
    )
    {
        using var pool = new EndpointPool("files");
        var context = Put(length);
        var attempt = new Attempt(RequestReplay.Of(context, TimeProvider.System), pool.RetryBudget, retries: 2);
        if (isRead)
        {
            await context.Request.Body.CopyToAsync(Stream.Null, TestContext.Current.CancellationToken);
        }

        Assert.Equal(expected, attempt.TryDrop(StatusCodes.Status503ServiceUnavailable, new(version, 0)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_request_that_is_given_up_is_repeated_only_with_its_whole_body(bool isRead)
    {
        using var pool = new EndpointPool("files");
        var context = Put(length: null);
        var attempt = new Attempt(RequestReplay.Of(context, TimeProvider.System), pool.RetryBudget, retries: 2);

        await attempt.WaitAsync(
            context,
            _ => isRead ? context.Request.Body.CopyToAsync(Stream.Null, CancellationToken.None) : Task.CompletedTask,
            givenUp: new(canceled: true)
        );

        Assert.Equal(!isRead, attempt.TryAgain(context, new Left()));
        Assert.Equal(isRead, context.Response.StatusCode == StatusCodes.Status502BadGateway);
    }

    private static DefaultHttpContext Put(int? length)
    {
        var context = new DefaultHttpContext
        {
            Request =
            {
                Method = HttpMethods.Put,
                ContentLength = length,
                Body = new MemoryStream([1]),
            },
        };
        context.Features.Set<IHttpRequestBodyDetectionFeature>(new WithBody());
        return context;
    }

    private sealed record Broken(Exception? Exception) : IForwarderErrorFeature
    {
        public ForwarderError Error => ForwarderError.Request;
    }

    private sealed class WithBody : IHttpRequestBodyDetectionFeature
    {
        public bool CanHaveBody => true;
    }

    private sealed class Left : IForwarderErrorFeature
    {
        public ForwarderError Error => ForwarderError.ResponseBodyCanceled;

        public Exception? Exception => null;
    }

    private sealed class StoppedUpload : IForwarderErrorFeature
    {
        public ForwarderError Error => ForwarderError.RequestBodyDestination;

        public Exception? Exception => null;
    }
}
