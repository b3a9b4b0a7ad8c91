using Concord.Cli.OlderMembers;
using Concord.Protocol.V1;
using Google.Protobuf.Reflection;

namespace Concord.Tests.Cli;

public sealed class KnownFieldsTests
{
    [Fact]
    public void An_unknown_field_counts_only_if_it_is_set()
    {
        var older = Without(SetPolicyRequest.Descriptor, "allows_flag_off");

        Assert.Null(older.FindUnknown(new SetPolicyRequest { Pattern = "*/prod", TimeZone = "UTC" }));
        Assert.Equal("allows_flag_off", older.FindUnknown(new SetPolicyRequest { AllowsFlagOff = true }));
        Assert.Equal("allows_flag_off", older.FindUnknown(new SetPolicyRequest { AllowsFlagOff = false }));
    }

    [Theory]
    [InlineData("author")]
    [InlineData("dry_run")]
    [InlineData("selections")]
    public void Strings_booleans_and_lists_are_unset_at_their_default(string field)
    {
        var older = Without(PublishRequest.Descriptor, field);
        var full = new PublishRequest
        {
            Author = "ann",
            DryRun = true,
            Selections = { new Selection() },
        };

        Assert.Null(older.FindUnknown(new PublishRequest()));
        Assert.Equal(field, older.FindUnknown(full));
    }

    [Fact]
    public void A_field_of_an_inner_message_is_named_by_its_path()
    {
        var request = new PublishRequest
        {
            Targets =
            {
                new Target(),
                new Target { ExpectedRelease = 3 },
            },
        };

        Assert.Equal("targets.expected_release", Without(Target.Descriptor, "expected_release").FindUnknown(request));
    }

    [Fact]
    public void A_field_that_a_member_may_ignore_is_sent() =>
        Assert.Null(
            Without(Target.Descriptor, "or_older")
                .FindUnknown(new PublishRequest { Targets = { new Target { OrOlder = true } } })
        );

    private static KnownFields Without(MessageDescriptor message, string field) =>
        new([FakeReflection.Without(message, field)]);
}
