using System.Text.Json.Nodes;
using Concord.Documents.Formats;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace Concord.Api.Native.Rest;

/// <summary>Adds to the document at /openapi/v1.json what the code of the endpoints does not say.</summary>
internal static class RestDescription
{
    /// <summary>
    /// Lets an endpoint accept any content type, because curl sends a wrong one by default. It is removed from the
    /// document.
    /// </summary>
    public const string AnyType = "*/*";

    public const string Confirm =
        "The harms that you accept: lock-out, delete, others, secrets, flags, as-written or reread.";

    private static readonly Dictionary<string, string> Parameters = new(StringComparer.Ordinal)
    {
        ["app"] = "The application, such as orders.",
        ["env"] = "The environment, such as prod; 'default' holds the defaults for all environments.",
        ["name"] = "The configuration; the usual one is 'application'. Views may stack several, the last one wins.",
        ["selector"] =
            "The labels of an overlay, such as zone=eu-1,version=2. Default: the configuration for all instances.",
        ["author"] = "The author of the draft. A publish takes the drafted keys of its own author.",
        ["label"] = "A label of the instance that asks, such as zone=eu-1. May be given several times.",
        ["values"] = "text (default) gives flat keys with strings. typed gives one nested JSON object.",
        ["instance"] = "A name that is unique to the process. It needs one to report, and to be a canary.",
        ["host"] = "The host of the instance, which links it to its registration. Default: its name.",
        ["workload"] = "A name that the instance keeps over a restart, such as that of its host.",
        ["validator"] = "Identifies the code that validates the settings. A poller that sends it answers questions.",
        ["pid"] = "The process id of the instance.",
        ["base"] = "With typed values: the version of the last settings received. The answer may then be a patch.",
        ["renew"] = "SERVICE/ID of a registration with this 'generation', which the poll renews while it waits.",
        ["renewIn"] = "The time until the first renewal. Default: at once.",
        ["format"] = "The format of the document.",
        ["references"] =
            "What '${…}' in the document means: keep leaves it as it is, for the program that reads the document; "
            + "fill puts the values of keys there.",
        ["secret"] = "A key or group that becomes secret; * stands for any text. May be given several times.",
        ["secrets"] = "For people: mask hides secrets; reveal shows them, and is recorded in the audit log.",
        ["key"] = "Only this key and the keys below it; write ':' or '.' between the parts.",
        ["release"] = "Return the state after this release. Default: the current state.",
        ["retry"] =
            "With a rejection: the 'retry' of the rejected answer, or 0. A later retry sends the settings again.",
        ["from"] = "The release to compare from; without it and 'to', what is published.",
        ["to"] = "The release to compare with; without it and 'from', the drafts.",
        ["number"] = "The number of the release.",
        ["limit"] = "The maximum number of items. Default: 50 for releases and audit entries, otherwise all.",
        ["after"] = "The value of 'next' from the previous page.",
        ["actor"] = "Only what this user did.",
        ["action"] = "Only this action, such as user.add, or this group, such as user.",
        ["target"] = "Only targets that contain this.",
        ["search"] = "Only entries with this in any of their texts.",
        ["sinceTime"] = "Only from this time on, such as 2026-03-10T14:00:00Z.",
        ["untilTime"] = "Only before this time.",
        ["afterEntry"] = "Only entries with a higher sequence number.",
        ["beforeEntry"] = "Only entries with a lower sequence number.",
        ["flag"] = "The feature flag, such as new-checkout.",
        ["review"] = "The number of the review.",
        ["step"] = "comment, approve, reject, withdraw, publish, schedule or unschedule.",
        ["closed"] = "Also list closed reviews.",
        ["webhook"] = "The name of the webhook.",
        ["delivery"] = "The id of the delivery.",
        ["service"] = "The service, such as orders.",
        ["id"] = "The instance, unique within its service.",
        ["prefix"] = "Only services whose names start with this.",
        ["tag"] =
            "Only items with this tag. "
            + "For instances it may be given several times; an instance must then have all tags.",
        ["state"] =
            "Only instances in this state (starting, passing, warning, critical, draining, maintenance); "
            + "may be given several times.",
        ["environment"] = "The environment of the caller, such as prod. Default: all environments.",
        ["zone"] = "The zone, such as eu-1.",
        ["version"] = "Only instances of this version.",
        ["healthy"] =
            "Only instances that are passing or warning. If there are too few, the critical ones are returned too.",
        ["routed"] =
            "Only the instances that get this caller's calls under the routing rules, with their shares as weights.",
        ["callerZone"] = "With routed: the zone of the caller, for the failover step own-zone.",
        ["callerRegion"] = "With routed: the region of the caller, for the failover step own-region.",
        ["wait"] = "With since: how long to wait for a change, such as 30s; at most 300s.",
        ["since"] =
            "The revision of the last answer: "
            + "the next one comes when something has changed since, or the wait is over.",
        ["view"] =
            "With since: the 'view' of the last answer. "
            + "If this server's view of that revision differs, it answers at once.",
        ["generation"] = "The generation that the registration returned. Default: the current registration.",
        ["inherited"] =
            "With app and env: also the releases of defaults and imports that changed its effective settings.",
        ["before"] = "Only releases below this number: the last one of the previous page.",
    };

    public static void Configure(OpenApiOptions openApi, LazyRoutes routes)
    {
        openApi.AddDocumentTransformer(
            (document, _, _) =>
            {
                document.Info.Title = "Concord";
                document.Info.Description =
                    "Configurations as services see them, as they are written, and their releases. "
                    + "Errors are problem details (RFC 9457) with a stable code, the invalid field and a remedy.";

                // The address is relative to that of the document. Behind a proxy, the server's own address would be
                // wrong.
                document.Servers = [new() { Url = "/" }];
                KeepReleasedTypes(document);
                DescribeSignIn(document);
                new JsonMethodDescription(document).Add(routes);
                return Task.CompletedTask;
            }
        );
        openApi.AddOperationTransformer(
            static (operation, _, _) =>
            {
                Describe(operation);
                return Task.CompletedTask;
            }
        );
        openApi.AddSchemaTransformer(
            static (schema, context, _) =>
            {
                // The generator requires each parameter of a constructor, also if responses leave it out.
                schema.Required?.ExceptWith(
                    context
                        .JsonTypeInfo.Properties.Where(static one => one.ShouldSerialize is not null)
                        .Select(static one => one.Name)
                );
                if (context.JsonTypeInfo.Type == typeof(ProblemDetails))
                {
                    DescribeProblem(schema);
                }

                return Task.CompletedTask;
            }
        );
    }

    /// <summary>These members accept more than strings, but generated clients must still compile.</summary>
    private static void KeepReleasedTypes(OpenApiDocument document)
    {
        var text = new OpenApiSchema { Type = JsonSchemaType.String };
        Replace("DraftEdit", "set", new() { Type = JsonSchemaType.Object, AdditionalProperties = text });
        Replace("OfrepContext", "groups", new() { Type = JsonSchemaType.Array, Items = text });

        void Replace(string body, string member, OpenApiSchema schema)
        {
            var members = document.Components!.Schemas![body].Properties!;
            (schema.Type, schema.Description) = (schema.Type | JsonSchemaType.Null, members[member].Description);
            members[member] = schema;
        }
    }

    /// <summary>A request has a password, a token, or neither, because many servers do not check access.</summary>
    private static void DescribeSignIn(OpenApiDocument document)
    {
        document.Components ??= new();
        document.Components.SecuritySchemes = new Dictionary<string, IOpenApiSecurityScheme>
        {
            ["password"] = new OpenApiSecurityScheme
            {
                Type = SecuritySchemeType.Http,
                Scheme = "basic",
                Description = "A user's name and password, if access control is on.",
            },
            ["token"] = new OpenApiSecurityScheme
            {
                Type = SecuritySchemeType.Http,
                Scheme = "bearer",
                Description = "A token of that user.",
            },
        };
        document.Security =
        [
            new(),
            new() { [new OpenApiSecuritySchemeReference("password", document)] = [] },
            new() { [new OpenApiSecuritySchemeReference("token", document)] = [] },
        ];
    }

    /// <summary>Adds the problems that a write may be refused with, apart from 400 and 404.</summary>
    public static RouteHandlerBuilder ProducesWriteProblems(this RouteHandlerBuilder endpoint) =>
        endpoint
            .ProducesProblem(StatusCodes.Status409Conflict)
            .ProducesProblem(StatusCodes.Status413PayloadTooLarge)
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity)
            .ProducesProblem(StatusCodes.Status429TooManyRequests)
            .ProducesProblem(StatusCodes.Status503ServiceUnavailable)
            .ProducesProblem(StatusCodes.Status507InsufficientStorage);

    private static void Describe(OpenApiOperation operation)
    {
        foreach (var parameter in (operation.Parameters ?? []).OfType<OpenApiParameter>())
        {
            // A missing description must not break the whole document. A test finds it.
            parameter.Description = Parameters.GetValueOrDefault(parameter.Name!);

            // The generator takes every array for required, but a missing one is empty.
            parameter.Required &= parameter.Schema?.Type != JsonSchemaType.Array;
            if (parameter is { Name: "format", Schema: OpenApiSchema schema })
            {
                schema.Enum = [.. FormatsOf(operation).Select(static word => (JsonNode)word)];
            }
        }

        operation.RequestBody?.Content?.Remove(AnyType);
        switch (operation.OperationId)
        {
            case "GetEffective":
                AddHeader(
                    operation,
                    "If-None-Match",
                    "The ETag of an earlier answer. If it is still current, the answer is 304."
                );
                Redescribe(
                    operation,
                    "format",
                    "Only keys, the default, has the schema below. The others return a document."
                );
                DescribeRendered(operation);
                break;
            case "PollEffective":
                Redescribe(operation, "from", "The id of the last answer. Without it, the answer comes at once.");
                Redescribe(operation, "wait", "How long to wait for a change. Default: 25s; at most 300s.");
                break;
            case "WatchEffective":
                Redescribe(operation, "from", "Resume: the id of the last event. Only what changed since is sent.");
                AddContent(operation, "text/event-stream");
                AddHeader(operation, "Last-Event-ID", "The same as 'from'; browsers send it when they connect again.");
                break;
            case "PutDraft" or "EditDraft" or "RemoveConfiguration" or "Publish" or "Rollback" or "Undo":
                AddHeader(operation, RestRequests.AuthorHeader, "The author, shown in the history.");
                break;
        }

        if (operation.OperationId is "PutDraft" or "EditDraft" or "RemoveConfiguration" or "DiscardDraft")
        {
            AddHeader(
                operation,
                "If-Match",
                "The ETag of the configuration as it was read, the number of a release, or * for any version."
            );
        }

        if (operation.OperationId is "SetPolicy")
        {
            AddHeader(operation, "If-Match", "* allows the lists of approvers and freezes to lack present entries.");
        }

        var inOrder = operation.Responses!.OrderBy(static response => response.Key, StringComparer.Ordinal).ToList();
        operation.Responses!.Clear();
        inOrder.ForEach(response => operation.Responses.Add(response.Key, response.Value));
    }

    private static void Redescribe(OpenApiOperation operation, string name, string description) =>
        ((OpenApiParameter)operation.Parameters!.Single(one => one.Name == name)).Description = description;

    private static string[] FormatsOf(OpenApiOperation operation) =>
        operation.OperationId == "GetEffective"
            ? ["keys", "json", "yaml", "properties"]
            : ConfigFormats.Words.Split(", ");

    private static void AddHeader(OpenApiOperation operation, string name, string description) =>
        (operation.Parameters ??= []).Add(
            new OpenApiParameter
            {
                Name = name,
                In = ParameterLocation.Header,
                Description = description,
                Schema = new OpenApiSchema { Type = JsonSchemaType.String },
            }
        );

    /// <summary>The answer can also be a document. Each format has its own media type.</summary>
    private static void DescribeRendered(OpenApiOperation operation)
    {
        foreach (var format in (ConfigFormat[])[ConfigFormat.Yaml, ConfigFormat.Properties])
        {
            AddContent(operation, format.MediaType());
        }
    }

    private static void AddContent(OpenApiOperation operation, string mediaType) =>
        (((OpenApiResponse)operation.Responses!["200"]).Content ??= new Dictionary<string, OpenApiMediaType>())[
            mediaType
        ] = new OpenApiMediaType { Schema = new OpenApiSchema { Type = JsonSchemaType.String } };

    private static void DescribeProblem(OpenApiSchema schema)
    {
        var properties = schema.Properties ??= new Dictionary<string, IOpenApiSchema>();
        properties["code"] = Text(
            "What went wrong, for programs: a stable word such as conflict or malformed_document."
        );
        properties["field"] = Text("The invalid part of the request. It is empty if no single part caused the error.");
        properties["remedy"] = Text("How to solve the problem.");
        properties["line"] = Number("The line in the document or body, counted from 1.");
        properties["column"] = Number("The column in the line, counted from 1.");
        properties["expectedRelease"] = Number("For a conflict: the value that the caller expected.");
        properties["actualRelease"] = Number("For a conflict: the actual value.");
        properties["collisions"] = new OpenApiSchema
        {
            Type = JsonSchemaType.Array,
            Items = new OpenApiSchema { Type = JsonSchemaType.Object },
            Description =
                "For a conflict: "
                + "the keys that two people changed to different values, with 'before', 'theirs' and 'yours'.",
        };
        properties["configuration"] = Text("The configuration concerned, such as orders/prod/application.");
        properties["traceId"] = Text("The id of the request in the server's log.");
        (schema.Required ??= new HashSet<string>()).UnionWith(["code", "field", "remedy"]);
    }

    private static OpenApiSchema Text(string description) =>
        new() { Type = JsonSchemaType.String, Description = description };

    private static OpenApiSchema Number(string description) =>
        new() { Type = JsonSchemaType.Integer, Description = description };
}
