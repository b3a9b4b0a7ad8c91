using Concord.AccessControl;
using Concord.AccessControl.Machines;
using Concord.Admission;
using Concord.Client;
using Concord.Store;
using Concord.Tests.Auth;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.MachineAccess;

/// <summary>A server with access control, whose role r may read and write the key "a".</summary>
public abstract class IdentityTestBase : IAsyncLifetime
{
    internal AuthServer Server { get; private set; } = null!;

    protected ConcordClient Root { get; private set; } = null!;

    protected FakeTimeProvider Time { get; } = new(DateTimeOffset.UtcNow);

    protected IStore Store => Service<IStore>();

    protected static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        Server = await AuthServer.EnabledAsync(static options =>
            options with
            {
                ListenRedisUrls = [new("redis://127.0.0.1:0")],
            }
        );
        await Server.GrantAsync(Protocol.Etcd.Permission.Types.Type.Readwrite, "a");
        Root = Server.Client("root", "root");
    }

    public async ValueTask DisposeAsync()
    {
        await Root.DisposeAsync();
        await Server.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    protected T Service<T>()
        where T : notnull => Server.Server.Services.GetRequiredService<T>();

    protected ConcordClient Connect(ConcordCredentials credentials) =>
        new(new ConcordClientOptions { Endpoints = [new(Server.Url)], Credentials = credentials });

    /// <summary>What a member that has just started would have. It uses <see cref="Time"/>.</summary>
    protected (MachineTokens Tokens, MachineKeeper Keeper) FreshMember()
    {
        var directory = new MachineDirectory(Store, Time, NullLogger<MachineDirectory>.Instance);
        return (
            new(Store, directory, Service<AdmissionControl>(), Service<SignInAudit>(), Time),
            new(Store, directory, Service<AuthWriter>(), Time)
        );
    }

    /// <summary>The user, or else the refusal.</summary>
    protected static async Task<string> UserOfAsync(MachineTokens tokens, string token)
    {
        var (caller, refusal) = await tokens.IdentifyAsync(token, "test", Cancellation);
        return caller?.User ?? refusal.ToString();
    }

    protected static async Task RefusedAsync(StatusCode status, Task call) =>
        Assert.Equal(status, (await Assert.ThrowsAsync<ConcordServerException>(() => call)).Status);
}
