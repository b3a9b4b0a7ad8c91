using Concord.Transport;

namespace Concord.Http.Calls;

/// <summary>The log messages about connections, with ids from 1110 to 1119.</summary>
public sealed partial class ConnectionsLog(ILogger logger) : IConnectionLimitLog
{
    [LoggerMessage(
        1110,
        LogLevel.Warning,
        "Refused a connection from {Address}: {Most} are open, and more are not allowed. "
            + "Raise --max-connections or the limit of open files, or check which client connects so often"
    )]
    public partial void Refused(string address, int most);

    [LoggerMessage(
        1111,
        LogLevel.Warning,
        "Closed a connection from {Address} that had sent nothing: "
            + "{Most} connections are open, and a new one needed the place"
    )]
    public partial void Displaced(string address, int most);

    [LoggerMessage(
        1114,
        LogLevel.Warning,
        "Closed a connection from {Address}, which has {Own} of at most {Most} connections: "
            + "a client with fewer connections needed the place"
    )]
    public partial void Crowded(string address, int own, int most);

    [LoggerMessage(
        1112,
        LogLevel.Warning,
        "Refused a call from {Address}: the open calls use {Taken} of {Most} bytes. Check which client opens so many"
    )]
    public partial void CallRefused(string address, long taken, long most);

    [LoggerMessage(
        1113,
        LogLevel.Warning,
        "Ended a call from {Address} that did not read its answer: the open calls use {Taken} of {Most} bytes. "
            + "Check which client reads so slowly"
    )]
    public partial void AnswerRefused(string address, long taken, long most);

    [LoggerMessage(
        1115,
        LogLevel.Warning,
        "Closed a connection from {Address} that began too many calls or sent more than they read: "
            + "the HTTP/2 streams use {Taken} of {Most} bytes. Check which client opens so many"
    )]
    public partial void StreamsRefused(string address, long taken, long most);

    [LoggerMessage(
        1116,
        LogLevel.Warning,
        "Ended a watch stream from {Address} that is among the slowest: the events that wait for clients "
            + "may use {Most} bytes. Check why the client does not read"
    )]
    public partial void WatchTooSlow(string address, long most);

    [LoggerMessage(
        1117,
        LogLevel.Warning,
        "Closed a connection from {Address} that sent more than {Most} bytes in its TLS handshake. "
            + "Check why the client sends so much"
    )]
    public partial void HandshakeTooLong(string address, int most);

    [LoggerMessage(
        1118,
        LogLevel.Warning,
        "Closed {Connections} connections from {Address}, which is among the busiest clients: {Used} of {Most} bytes "
            + "of memory are in use. Give the server more memory, or check what this client does"
    )]
    public partial void HeapNearlyFull(int connections, string address, long used, long most);

    [LoggerMessage(
        1120,
        LogLevel.Warning,
        "Closed {Connections} connections that may keep the state from before the leader's snapshot: {Used} of {Most} "
            + "bytes of memory are in use. Give the server more memory"
    )]
    public partial void OldStateKept(int connections, long used, long most);

    [LoggerMessage(
        1119,
        LogLevel.Warning,
        "Refused a connection from {Address} whose certificates take {Bytes} bytes of memory: the open calls use "
            + "{Taken} of {Most} bytes. Let the client send only its own certificate and the intermediate ones"
    )]
    public partial void CertificatesRefused(string address, long bytes, long taken, long most);
}
