using System.Globalization;
using System.Text;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Kernel;
using Concord.Store;

namespace Concord.Api.Compatible.Nacos;

/// <summary>The data ids in the v1 API.</summary>
internal sealed class NacosHttpConfigs(NacosDocuments documents, NamedViews views, LongPolls polls, TimeProvider time)
{
    private const char FieldEnd = '\u0002';
    private const char EntryEnd = '\u0001';

    /// <summary>As in Nacos, a poll ends a little before its client gives up.</summary>
    private const int MarginMs = 500;

    public async Task GetAsync(NacosForm form, RequestContext request)
    {
        var content = await documents.DeliverAsync(request, NameOf(form));
        form.Http.Response.Headers["Config-Type"] = content.Type;
        form.Http.Response.Headers.ContentMD5 = content.Text.Md5;
        await form.Http.RespondAsync(content.Text.Utf8, NacosApi.Text);
    }

    public async Task WriteAsync(NacosForm form, RequestContext request)
    {
        var content = HttpMethods.IsDelete(form.Http.Request.Method) ? null : form["content"] ?? "";
        await documents.WriteAsync(
            request,
            NameOf(form),
            content,
            form["casMd5"] ?? form.Http.Request.Headers["casMd5"]
        );
        await form.Http.RespondAsync("true"u8.ToArray(), NacosApi.Text);
    }

    public async Task PollAsync(NacosForm form, RequestContext request)
    {
        var held = Parse(form["Listening-Configs"] ?? "");
        request.Retain((long)LongPolls.WaitBytes * held.Count);
        if (!await views.TryCatchUpAsync(request))
        {
            // The client's content may be newer than this member's.
            throw NamedViews.Uncertain();
        }

        var (asker, waits) = (AskerOf(form.Http), new List<Func<CancellationToken, Task>>());
        using var timeout = new CancellationTokenSource(WaitOf(form.Http.Request.Headers), time);
        var changed = await FindChangesAsync();
        while (changed.Length == 0 && await polls.WaitAsync(waits, request.Cancellation, timeout.Token))
        {
            changed = await FindChangesAsync();
        }

        await form.Http.RespondAsync(Encoding.ASCII.GetBytes(Uri.EscapeDataString(changed)), NacosApi.Text);

        async Task<string> FindChangesAsync()
        {
            var found = new StringBuilder();
            waits.Clear();
            foreach (var key in held)
            {
                try
                {
                    var (position, content) = await documents.ReadAsync(request, documents.NameOf(key, asker));
                    waits.Add(end => documents.WaitAsync(request, position, end));
                    if ((content?.Text.Md5 ?? "") != key.Md5)
                    {
                        string?[] fields = [key.DataId, key.Group, key.Tenant];
                        found.AppendJoin(FieldEnd, fields.OfType<string>()).Append(EntryEnd);
                    }
                }
                catch (RequestException e) when (NacosDocuments.ConcernsOneName(e))
                {
                    waits.Add(views.WaitForAccessAsync);
                }
            }

            return found.ToString();
        }
    }

    /// <summary>Each entry has a data id, a group, an MD5 and perhaps a namespace.</summary>
    public static List<NacosListenContext> Parse(string text)
    {
        var entries = text.Split(EntryEnd, StringSplitOptions.RemoveEmptyEntries);
        return entries.Length == 0
            ? throw Invalid()
            :
            [
                .. entries.Select(static entry =>
                    entry.Split(FieldEnd) switch
                    {
                        [var dataId, var group, var md5] => new NacosListenContext(null, group, dataId, md5),
                        [var dataId, var group, var md5, var tenant] => new(
                            tenant is "" ? null : tenant,
                            group,
                            dataId,
                            md5
                        ),
                        _ => throw Invalid(),
                    }
                ),
            ];

        static AdapterException Invalid() =>
            AdapterErrors.Invalid(
                "'Listening-Configs' is no list of data ids.",
                "Listening-Configs",
                "Send DATAID%02GROUP%02MD5%01 for each."
            );
    }

    private static TimeSpan WaitOf(IHeaderDictionary headers) =>
        headers["Long-Pulling-Timeout-No-Hangup"] != "true"
        && int.TryParse(headers["Long-Pulling-Timeout"], CultureInfo.InvariantCulture, out var ms)
            ? TimeSpan.FromMilliseconds(
                Math.Clamp(ms - (double)MarginMs, MarginMs, LongPolls.TimeMax.TotalMilliseconds)
            )
            : TimeSpan.Zero;

    private static Asker AskerOf(HttpContext http) =>
        new(InstanceIdentity.At(http.CallerAddress(), "nacos"), Labels.Empty, http.Style());

    private NacosDataId NameOf(NacosForm form) =>
        documents.NameOf(new(form["tenant"], form["group"], form["dataId"], null), AskerOf(form.Http));
}
