using Concord.Client.Configs;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Grpc.Core;

namespace Concord.Tests.MachineAccess;

/// <summary>What users without the role root may change.</summary>
public sealed class OwnerTests : IdentityTestBase
{
    [Fact]
    public async Task An_owner_grants_only_within_what_it_owns()
    {
        await Root.Auth.RoleAddAsync(new() { Name = "app" });
        await Root.Identities.GrantRightAsync(
            new()
            {
                Role = "r",
                Right = "owner",
                Target = "shop-*",
            }
        );
        await Root.Identities.GrantRightAsync(
            new()
            {
                Role = "app",
                Right = "read",
                Target = "billing",
            }
        );
        await using var alice = Server.Client("alice", "alice");

        await alice.Identities.GrantRightAsync(
            new()
            {
                Role = "app",
                Right = "read-secrets",
                Target = "shop-cart/prod",
            }
        );
        await alice.Identities.GrantRightAsync(
            new()
            {
                Role = "app",
                Right = "edit",
                Target = "shop-web",
            }
        );
        await alice.Identities.GrantRightAsync(
            new()
            {
                Role = "app",
                Right = "publish",
                Target = "shop-web",
            }
        );
        await alice.Identities.RevokeRightAsync(
            new()
            {
                Role = "app",
                Right = "publish",
                Target = "shop-web",
            }
        );
        await RefusedAsync(
            StatusCode.PermissionDenied,
            alice
                .Identities.GrantRightAsync(
                    new()
                    {
                        Role = "r",
                        Right = "read",
                        Target = "shop*",
                    }
                )
                .ResponseAsync
        );
        await RefusedAsync(
            StatusCode.PermissionDenied,
            alice.Identities.RevokeRightAsync(new() { Role = "app", Target = "billing" }).ResponseAsync
        );
        await RefusedAsync(
            StatusCode.PermissionDenied,
            alice.Identities.CreateTokenAsync(new() { Name = "mine", Roles = { "app" } }).ResponseAsync
        );

        Assert.Equal(
            ["app read-secrets shop-cart/prod", "app edit shop-web", "r owner shop-*"],
            (await alice.Identities.ListRightsAsync(new())).Rights.Select(static one =>
                $"{one.Role} {one.Right} {one.Target}"
            )
        );
    }

    [Fact]
    public async Task A_pattern_allows_editing_and_publishing_until_it_is_revoked()
    {
        await Root.Identities.GrantRightAsync(
            new()
            {
                Role = "r",
                Right = "edit",
                Target = "*/dev",
            }
        );
        await Root.Identities.GrantRightAsync(
            new()
            {
                Role = "r",
                Right = "publish",
                Target = "*/dev",
            }
        );
        await using var alice = Server.Client("alice", "alice");

        await PutAsync("orders/dev");
        await alice.Configs.PublishAsync([new ReleaseTarget("orders", "dev")], new() { Author = "a", Message = "m" });
        Assert.Single(await alice.Configs.ListApplicationsAsync());
        await RefusedAsync(StatusCode.PermissionDenied, PutAsync("orders/prod"));
        await RefusedAsync(StatusCode.PermissionDenied, PutAsync("orders/default"));

        await Root.Identities.RevokeRightAsync(new() { Role = "r", Target = "*/dev" });
        Assert.Empty(await alice.Configs.ListApplicationsAsync());

        Task PutAsync(string text) =>
            ConfigurationPath.TryParse(text, out var path, out var problem)
                ? alice.Configs.PutDraftAsync(path, new ConfigurationDocument(DocumentFormat.Properties, "a=1"), "a")
                : throw new ArgumentException(problem);
    }

    [Fact]
    public async Task The_store_checks_a_batch_again_and_applies_all_of_it_or_nothing()
    {
        var before = Store.View.Auth;
        var alice = new Caller("alice", before.Revision);
        var formerOwner = alice with { Required = [new(Access.Write, KeyRange.Single("lost"u8.ToArray()))] };

        Assert.Equal(StoreError.PermissionDenied, await ApplyAsync(formerOwner, new AddRole("x")));
        Assert.Equal(StoreError.PermissionDenied, await ApplyAsync(alice, new ChangePassword("root", "h")));
        Assert.Equal(
            StoreError.PermissionDenied,
            await ApplyAsync(alice, new ChangePassword("alice", "h"), new AddRole("x"))
        );
        Assert.Equal(StoreError.UserNotFound, await ApplyAsync(Caller.Server, new AddRole("x"), new DeleteUser("y")));
        Assert.Equal(before.Changes, Store.View.Auth.Changes);

        async Task<StoreError> ApplyAsync(Caller caller, params AuthChange[] changes) =>
            (await Store.ProposeAsync(new AuthCommand(new AuthBatch(changes)) { Caller = caller }, Cancellation)).Error;
    }
}
