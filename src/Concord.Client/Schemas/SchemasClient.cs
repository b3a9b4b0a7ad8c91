using Grpc.Core;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Schemas;

/// <summary>The JSON Schema of an application, as it was written.</summary>
public sealed record ApplicationSchema(string Content, string Author, DateTimeOffset Time, long Revision);

/// <summary>A rule that published settings break. It never contains their values.</summary>
/// <param name="Rule">The keyword of JSON Schema, such as "maximum".</param>
/// <param name="Layer">The configuration that sets the key. It is empty if the key is missing.</param>
public sealed record SchemaViolation(string View, string Key, string Rule, string Message, string Layer, int Line);

/// <summary>How the published settings of an application fit a schema.</summary>
/// <param name="More">There are more violations than are listed.</param>
/// <param name="RestrictedViews">
/// Views that were left out, or checked without their secrets, for lack of rights.
/// </param>
public sealed record SchemaReport(
    IReadOnlyList<SchemaViolation> Violations,
    bool More,
    int CheckedViews,
    int RestrictedViews
);

/// <summary>Manages the schemas that releases are checked against.</summary>
/// <remarks>
/// A missing schema gives a <see cref="ConcordServerException"/> with the code <c>unknown_schema</c>.
/// </remarks>
public sealed class SchemasClient
{
    private readonly V1.Schemas.SchemasClient _schemas;

    internal SchemasClient(CallInvoker invoker) => _schemas = new(invoker);

    /// <summary>Stores a schema, even if published settings violate it. The caller must own the application.</summary>
    public Task<SchemaReport> PutAsync(
        string application,
        string content,
        string author,
        CancellationToken cancellationToken = default
    ) =>
        ReportAsync(
            _schemas.PutSchemaAsync(
                new()
                {
                    Application = application,
                    Content = content,
                    Author = author,
                },
                cancellationToken: cancellationToken
            )
        );

    public async Task<ApplicationSchema> GetAsync(string application, CancellationToken cancellationToken = default)
    {
        var schema = await _schemas
            .GetSchemaAsync(new() { Application = application }, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return new(
            schema.Content,
            schema.Author,
            DateTimeOffset.FromUnixTimeMilliseconds(schema.TimeUnixMs),
            schema.Revision
        );
    }

    public Task DeleteAsync(string application, string author, CancellationToken cancellationToken = default) =>
        _schemas
            .DeleteSchemaAsync(
                new() { Application = application, Author = author },
                cancellationToken: cancellationToken
            )
            .ResponseAsync;

    /// <summary>Checks the published settings of all environments and overlays.</summary>
    /// <param name="content">A schema to try instead of the stored one.</param>
    public Task<SchemaReport> CheckAsync(
        string application,
        string? content = null,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.CheckSchemaRequest { Application = application };
        if (content is not null)
        {
            request.Content = content;
        }

        return ReportAsync(_schemas.CheckSchemaAsync(request, cancellationToken: cancellationToken));
    }

    internal Task<SchemaReport> CheckEnvironmentAsync(
        string application,
        string environment,
        string? content,
        CancellationToken cancellationToken
    )
    {
        var request = new V1.CheckEnvironmentRequest { Application = application, Environment = environment };
        if (content is not null)
        {
            request.Content = content;
        }

        return ReportAsync(_schemas.CheckEnvironmentAsync(request, cancellationToken: cancellationToken));
    }

    private static async Task<SchemaReport> ReportAsync(AsyncUnaryCall<V1.SchemaReport> call)
    {
        var report = await call.ResponseAsync.ConfigureAwait(false);
        var violations = report.Violations.Select(static one => new SchemaViolation(
            one.View,
            one.Key,
            one.Rule,
            one.Message,
            one.Layer,
            one.Line
        ));
        return new([.. violations], report.More, report.CheckedViews, report.RestrictedViews);
    }
}
