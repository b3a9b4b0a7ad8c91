using Concord.Registry.Records;

namespace Concord.Tests.Registry;

public sealed class StoredWordsTests
{
    /// <summary>
    /// Servers of every version compare the stored reason with this text. With another text, instances would stay
    /// critical although they are renewed again.
    /// </summary>
    [Fact]
    public void The_reason_of_the_silent_is_the_same_in_every_version() =>
        Assert.Equal("no sign of life: its time to live is over", InstanceRecord.NoSignOfLife);
}
