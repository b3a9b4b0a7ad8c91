namespace Concord.Tests.Gossip;

/// <summary>Runs every file in the folder Transcripts, so that no file can be forgotten.</summary>
public sealed class TranscriptTests
{
    public static TheoryData<string> All => new(TranscriptFile.Names("Gossip"));

    [Theory]
    [MemberData(nameof(All))]
    public void It_prints_what_is_written(string name) =>
        TranscriptFile.Run("Gossip", name, new TranscriptGroup().Execute);
}
