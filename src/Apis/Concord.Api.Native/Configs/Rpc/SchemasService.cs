using Concord.Configuration.Releases;
using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Api.Native.Configs.Rpc;

public sealed class SchemasService(ConfigAccess access) : Schemas.SchemasBase
{
    public override async Task<SchemaReport> PutSchema(PutSchemaRequest request, ServerCallContext context) =>
        Report(
            await For(context)
                .PutAsync(
                    request.Application,
                    request.Content,
                    request.Author,
                    request.HasIfRevision ? request.IfRevision : null,
                    context.CancellationToken
                )
        );

    public override async Task<Schema> GetSchema(GetSchemaRequest request, ServerCallContext context)
    {
        var schema = await For(context).GetAsync(request.Application, context.CancellationToken);
        return new()
        {
            Content = schema.Content,
            Author = schema.Author,
            TimeUnixMs = schema.TimeUnixMs,
            Revision = schema.Revision,
        };
    }

    public override async Task<DeleteSchemaResponse> DeleteSchema(
        DeleteSchemaRequest request,
        ServerCallContext context
    )
    {
        await For(context).DeleteAsync(request.Application, request.Author, context.CancellationToken);
        return new();
    }

    public override async Task<SchemaReport> CheckSchema(CheckSchemaRequest request, ServerCallContext context) =>
        Report(
            await For(context)
                .CheckAsync(request.Application, request.HasContent ? request.Content : null, context.CancellationToken)
        );

    public override async Task<SchemaReport> CheckEnvironment(
        CheckEnvironmentRequest request,
        ServerCallContext context
    ) =>
        Report(
            await For(context)
                .CheckEnvironmentAsync(
                    request.Application,
                    request.Environment,
                    request.HasContent ? request.Content : null,
                    context.CancellationToken
                )
        );

    public override async Task<DescribeKeysResponse> DescribeKeys(
        DescribeKeysRequest request,
        ServerCallContext context
    )
    {
        var fields = await For(context).DescribeAsync(request.Application, request.Keys, context.CancellationToken);
        return new()
        {
            Fields =
            {
                fields.Select(static one => new DescribeKeysResponse.Types.Field
                {
                    Key = one.Key,
                    Type = one.Type,
                    Description = one.Description,
                    Choices = { one.Choices },
                    Rules = { one.Rules },
                }),
            },
        };
    }

    private ConfigSchemas For(ServerCallContext context) => access.Schemas(context.GetHttpContext());

    private static SchemaReport Report(SchemaFindings findings) =>
        new()
        {
            Violations =
            {
                findings.Violations.Select(static one => new SchemaReport.Types.Violation
                {
                    View = one.ViewName,
                    Key = one.Violation.Key,
                    Rule = one.Violation.Rule,
                    Message = one.Violation.Message,
                    Layer = one.Layer?.Text ?? "",
                    Line = one.Violation.Line,
                }),
            },
            More = findings.More,
            CheckedViews = findings.CheckedViews,
            RestrictedViews = findings.RestrictedViews,
        };
}
