using Concord.Configuration.Storage;

namespace Concord.Configuration.Releases;

/// <summary>
/// No view may get a new problem, such as an unresolved or circular reference. That includes the views of applications
/// that import a changed one. The cost depends on what changes, not on how much is stored.
/// </summary>
public sealed class ViewValidator : IChangeValidator
{
    public void Validate(ChangeContext context)
    {
        var (before, changes) = (context.Before, context.Change.Documents);
        var views = new ViewCheck(before, context.After, changes, context.Visibility);
        foreach (var scope in context.Affected)
        {
            views.Check(scope, context.ViewAfter);
        }

        foreach (var (importer, _) in AffectedScopes.OfImportedDefaults(before, changes, except: context.Affected))
        {
            // An importer may leave keys to its environments. So only what the imports change is judged here.
            var own = changes
                .Where(one => one.Path.Application == importer)
                .Select(static one => new PlannedChange(one.Path, one.After));
            new ViewCheck(before.With(own), context.After, changes, context.Visibility).CheckDefaults(importer);
        }

        foreach (var scope in AffectedScopes.OfOwnDefaults(before, changes, except: context.Affected))
        {
            views.CheckOwnDefaults(scope);
        }
    }
}
