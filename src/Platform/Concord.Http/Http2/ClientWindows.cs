namespace Concord.Http.Http2;

/// <summary>
/// How many bytes an HTTP/2 client allows the server to send (RFC 9113, section 6.9). The lock of the connection's
/// output guards it.
/// </summary>
/// <remarks>
/// Kestrel does not know which part of the connection's window our own frames have used. So that part is subtracted
/// from the next increments before Kestrel sees them.
/// </remarks>
public sealed class ClientWindows
{
    /// <summary>The size of each window at the start.</summary>
    private const int FirstWindow = 65_535;

    private int _streamWindow = FirstWindow;

    /// <summary>
    /// The newest setting of the client. A larger one applies only after Kestrel has acknowledged it.
    /// </summary>
    private int _nextStreamWindow = FirstWindow;
    private int _unacknowledgedSettings;

    /// <summary>The part of the window that our frames have used and that Kestrel still considers free.</summary>
    private long _debt;

    public long OfConnection { get; private set; } = FirstWindow;

    /// <param name="credit">The increments of the stream's window, minus the bytes sent.</param>
    public long OfStream(long credit) => _streamWindow + credit;

    /// <summary>The longest frame that a stream may get now.</summary>
    /// <param name="credit">As for <see cref="OfStream"/>.</param>
    public int Allowed(long credit) => (int)Math.Clamp(Math.Min(OfConnection, OfStream(credit)), 0, Frame.LengthMax);

    /// <summary>A frame of Kestrel is sent.</summary>
    public void Use(int bytes) => OfConnection -= bytes;

    /// <summary>A frame is sent that Kestrel does not know of.</summary>
    public void Borrow(int bytes) => (OfConnection, _debt) = (OfConnection - bytes, _debt + bytes);

    /// <summary>The client has increased the window of the connection. Returns the part that is for Kestrel.</summary>
    public int Grow(int increment)
    {
        var paid = (int)Math.Min(_debt, increment);
        (OfConnection, _debt) = (OfConnection + increment, _debt - paid);
        return increment - paid;
    }

    /// <summary>The client has sent settings, which Kestrel will acknowledge.</summary>
    /// <param name="streamWindow">
    /// The initial window of each stream, if the settings contain it. It applies to open streams too.
    /// </param>
    public void Set(int? streamWindow)
    {
        _unacknowledgedSettings++;
        _nextStreamWindow = streamWindow ?? _nextStreamWindow;
        _streamWindow = Math.Min(_streamWindow, _nextStreamWindow);
    }

    /// <summary>Kestrel has acknowledged settings. True if the windows of the streams are larger now.</summary>
    public bool Acknowledge()
    {
        if (--_unacknowledgedSettings != 0 || _streamWindow == _nextStreamWindow)
        {
            return false;
        }

        _streamWindow = _nextStreamWindow;
        return true;
    }
}
