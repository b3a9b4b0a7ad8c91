using System.Text;
using Concord.Admission;
using Concord.Gossip;
using Concord.Http.Calls;
using Concord.Members;
using Concord.Server.Members;
using Grpc.Core;

namespace Concord.Tests.Members;

public sealed class MemberListTests
{
    [Fact]
    public void A_list_of_members_with_many_urls_is_refused_without_room()
    {
        var metadata = new MemberMetadata("other") { Urls = [.. Enumerable.Repeat("a", 100)] }.Encode();
        var memory = new MemoryBudget(1 << 20);
        using var call = new RequestMemory(memory, "client");

        var refused = Assert.Throws<RpcException>(() => GossipService.Show(Members(2000, metadata), call).ToList());

        Assert.Equal(StatusCode.ResourceExhausted, refused.StatusCode);
        Assert.Equal(MemoryBudget.BytesPerCall, memory.Used);
    }

    [Fact]
    public void A_list_of_usual_members_needs_no_room()
    {
        var metadata = new MemberMetadata(MemberMetadata.Agent)
        {
            Zone = "eu-central-1a",
            Version = "1.2.3",
            Checks = true,
            Started = 1_790_000_000_000,
        }.Encode();
        using var call = new RequestMemory(new(0), "client");

        Assert.Equal(10_000, GossipService.Show(Members(10_000, metadata), call).Count());
    }

    [Fact]
    public void A_url_that_is_null_is_left_out()
    {
        var metadata = Encoding.UTF8.GetBytes("""{"role":"other","urls":[null,"a"]}""");

        Assert.Equal(["a"], Assert.Single(GossipService.Show(Members(1, metadata), null)).ClientUrls);
    }

    private static IEnumerable<MemberState> Members(int count, byte[] metadata) =>
        Enumerable
            .Range(0, count)
            .Select(i => new MemberState(
                new($"m{i}", GossipAddress.V4(0x7F000001, 1), metadata),
                0,
                MemberStatus.Alive
            ));
}
