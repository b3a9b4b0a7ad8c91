using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>No view or foreign document that a release changes may get a new violation of its schema.</summary>
public sealed class SchemaValidator : IChangeValidator
{
    /// <summary>An error travels in a gRPC trailer, which proxies limit to a few kilobytes.</summary>
    private const int ViolationsShown = 5;

    public void Validate(ChangeContext context)
    {
        if (context.Read(StoredSchema.ChangeKey) is null && context.Change.Schemas.Count == 0)
        {
            return;
        }

        var rights = context.Before.Rights;
        foreach (var scopes in ReachedViews.ScopesOf(context).GroupBy(static scope => scope.Application))
        {
            // With a schema of their own, publishers could guess the secrets that are checked.
            var isProposed = context.Change.Schemas.TryGetValue(scopes.Key, out var proposed);
            if ((isProposed ? proposed : StoredSchema.Find(context.Before, scopes.Key)) is { } schema)
            {
                var check = new SchemaCheck(schema.Compile(), path =>
                    (!isProposed && rights.MayPublish(path)) || rights.MayReadSecrets(path)
                );
                foreach (var key in scopes.SelectMany(scope => ReachedViews.Of(context, scope)))
                {
                    var view = context.ViewAfter(key);
                    if (NewViolations(context, check, view) is [_, ..] violations)
                    {
                        RefuseOrWarn(context, view.Key, Refusal(context.Visibility.In(view.Key), view, violations));
                    }
                }

                // A shared file is checked where it wins in an importer's stack. Elsewhere the importer overrides it.
                foreach (var document in context.Foreign.Of(scopes).Where(one => one.View.Application == scopes.Key))
                {
                    Validate(context, check, document);
                }
            }
        }
    }

    /// <summary>Only the changed values count that the check of the view has not seen.</summary>
    private static void Validate(ChangeContext context, SchemaCheck check, ForeignView document)
    {
        var changed = ReachedDocuments
            .Hidden(context.EffectOn(document), context.EffectOn(document.View))
            .Where(one => one.New is not null && !IsUnparsed(context, one.Path))
            .SelectMany(static one => KeyText.Upwards(one.Key))
            .ToHashSet(KeyText.Identity);
        var violations = changed.Count == 0 ? [] : check.Of(context.After, document);
        violations.RemoveAll(one => !changed.Contains(one.Violation.Key));
        if (violations.Count > 0)
        {
            var view = document.Resolve(context.After);
            var name = context.Visibility.MaySeeAll(view) ? context.Foreign.NameOf(document) : violations[0].ViewName;
            var named = violations.ConvertAll(one => one with { ViewName = name });
            RefuseOrWarn(context, view.Key, Refusal(context.Visibility, view, named));
        }
    }

    /// <summary>A migration keeps a file as a text if Concord cannot read its keys.</summary>
    private static bool IsUnparsed(ChangeContext context, ConfigPath path) =>
        path.IsSection && context.After.Head(path)?.Format == ConfigFormat.Text;

    /// <summary>A schema often comes with the release that fits it, and must not prevent undoing that.</summary>
    private static void RefuseOrWarn(ChangeContext context, ViewKey view, ConfigException refusal)
    {
        if (!context.GoesBackIn(new(view.Application, view.Environment)))
        {
            throw refusal;
        }

        if (context.Warnings.Count == 0)
        {
            context.Warn(refusal.Error.Message);
        }
    }

    private static List<ViewViolation> NewViolations(ChangeContext context, SchemaCheck check, ResolvedView view)
    {
        var violations = check.Of(context.After, view);
        if (violations.Count == 0)
        {
            return violations;
        }

        // A schema may be newer than the settings. An old violation may stay as long as its value is not changed.
        var (before, changes) = (ResolvedView.Of(context.Baseline, view.Key), context.EffectOn(view.Key).Changes);
        var changed = changes.SelectMany(static one => KeyText.Upwards(one.Key)).ToHashSet(KeyText.Identity);
        var old = check
            .Of(context.Baseline, before)
            .Select(static one => (one.Violation.Key, one.Violation.Demand))
            .ToHashSet();
        violations.RemoveAll(one =>
            old.Contains((one.Violation.Key, one.Violation.Demand)) && !changed.Contains(one.Violation.Key)
        );
        return violations;
    }

    private static ConfigException Refusal(
        PublisherVisibility visibility,
        ResolvedView view,
        List<ViewViolation> violations
    )
    {
        var (application, seesAll) = (view.Key.Application, visibility.MaySeeAll(view));
        var visible = violations.FindAll(one => one.Layer is null ? seesAll : visibility.MaySee(one.Layer));
        var knowsView =
            visibility.Rights.MayReadSome(application, null)
            && visibility.KnowsEnvironment(view)
            && (seesAll || view.Key.Labels.IsEmpty);
        if (!knowsView || visible is not [var first, ..])
        {
            var own = visible.Where(static one => one.Layer is not null).Select(static one => $"'{one.Violation.Key}'");
            return ViewCheck.Unseen(ConfigErrorCode.SchemaViolation, own);
        }

        var listed = string.Join("; ", visible.Take(ViolationsShown));
        var more = visible.Count > ViolationsShown ? $"; and {visible.Count - ViolationsShown} more" : "";
        return new(
            new ConfigError(
                ConfigErrorCode.SchemaViolation,
                $"The release violates the schema of '{application}': {listed}{more}.",
                "targets",
                $"Correct the settings, or have an owner change the schema ('concord schema get {application}')."
            )
            {
                Path = first.Layer,
                Line = first.Violation.Line,
                Column = Math.Sign(first.Violation.Line),
            }
        );
    }
}
