using System.Net;
using Concord.Members.Streams;

namespace Concord.Tests.Members;

public sealed class StreamPlacesTests
{
    private readonly StreamPlaces _places = new();
    private readonly List<int> _closed = [];

    [Fact]
    public void A_new_host_replaces_the_oldest_silent_stream_of_the_busiest_host()
    {
        var open = Fill(static number => number < 80 ? number % 2 : 2);
        open[80].HasFrame = true;

        Assert.NotNull(Enter(host: 3));
        Assert.Equal([81], _closed);

        // The replaced stream ends later. That frees no second place.
        _places.Leave(open[81]);
        Assert.Equal(StreamPlaces.StreamsMax, _places.Count);
    }

    [Fact]
    public void Busy_hosts_do_not_replace_the_streams_of_each_other()
    {
        Fill(static number => number % 3);

        Assert.Null(Enter(host: 2));
        Assert.Empty(_closed);
    }

    [Fact]
    public void Hosts_that_repeat_a_valid_frame_do_not_keep_a_new_host_out()
    {
        var open = Fill(static number => number % 3);
        open.ForEach(static place => place.HasFrame = true);

        Assert.Null(Enter(host: 2));
        Assert.NotNull(Enter(host: 3));
        Assert.Equal([0], _closed);
    }

    [Fact]
    public void The_only_stream_of_a_host_keeps_its_place_after_a_valid_frame()
    {
        var open = Fill(static number => number);
        open.ForEach(static place => place.HasFrame = true);

        Assert.Null(Enter(host: 200));
        Assert.Empty(_closed);

        _places.Leave(open[0]);
        Assert.NotNull(Enter(host: 200));
    }

    private List<StreamPlaces.Place> Fill(Func<int, int> hostOf) =>
        [.. Enumerable.Range(0, StreamPlaces.StreamsMax).Select(number => Enter(hostOf(number), number)!)];

    private StreamPlaces.Place? Enter(int host, int number = -1) =>
        _places.TryEnter(new IPAddress(host), () => _closed.Add(number));
}
