using Concord.Configuration.Model;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Releases.Questions;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Releases;

/// <summary>Decides whether the configuration is correct after a change.</summary>
public interface IChangeValidator
{
    /// <exception cref="ConfigException">The change is refused.</exception>
    void Validate(ChangeContext context);
}

/// <summary>Decides whether a valid change may be made now, and adds what must be committed with it.</summary>
public interface IChangePolicy
{
    /// <exception cref="ConfigException">The change is refused.</exception>
    void Apply(ChangeContext context);
}

/// <summary>
/// The stages between a planner and the commit of a release. They run for a preview too, and again after each conflict,
/// so they must have no effect outside their <see cref="ChangeContext"/>.
/// </summary>
public sealed record ChangePipeline(IReadOnlyList<IChangeValidator> Validators, IReadOnlyList<IChangePolicy> Policies)
{
    /// <summary>The client gets the first refusal. So a stage can rely on what earlier ones have checked.</summary>
    public static ChangePipeline Default { get; } =
        new(
            Validators:
            [
                new DocumentValidator(),
                new ViewValidator(),
                new HiddenReferenceValidator(),
                new SchemaValidator(),
                new FlagValidator(),
            ],
            Policies:
            [
                new SeenPlanPolicy(),
                new OwnDraftsPolicy(),
                new ForeignNamePolicy(),
                new SecretsPolicy(),
                new ApprovalPolicy(),
                new HeldChangesPolicy(),
                new RolloutPolicy(),
                new HarmPolicy(),
                new RestorePolicy(),
                new NotificationPolicy(),
            ]
        );

    /// <summary>Without it, an impact has no instances. It waits for a silent member only briefly.</summary>
    public Func<Task<InstanceCensus>>? Census { get; init; }

    /// <summary>Without it, no instance is asked whether it would accept a change.</summary>
    public IQuestionExchange? Questions { get; init; }

    /// <summary>Adds the answers of the running instances to the impact of a plan or a review.</summary>
    /// <param name="plan">Null if nobody is to be asked.</param>
    internal async Task<ChangeImpact> WithAnswersAsync(
        ConfigStore caller,
        ChangeImpact impact,
        QuestionPlan? plan,
        CancellationToken cancellation
    ) =>
        Questions is null || plan is null
            ? impact
            : (await new Questioner(Questions, caller).AskAsync(plan, cancellation)).AddTo(impact);

    /// <summary>The caller holds no permit while the other members answer.</summary>
    public async Task<InstanceCensus?> TakeCensusAsync(ConfigStore caller)
    {
        if (Census is null)
        {
            return null;
        }

        caller.Context?.ReleasePermit();
        return await Census();
    }

    public ChangePipeline With(IChangePolicy policy) => this with { Policies = [.. Policies, policy] };

    /// <exception cref="ConfigException">A validator has refused the change.</exception>
    public void Validate(ChangeContext context)
    {
        foreach (var validator in Validators)
        {
            validator.Validate(context);
        }
    }

    /// <summary>Authorizes, validates, applies the policies and encodes.</summary>
    /// <param name="targets">What the request has named. A refusal may repeat these names.</param>
    /// <exception cref="ConfigException">A stage has refused the change.</exception>
    public TransactionOperation Run(ChangeContext context, IReadOnlyList<ReleaseTarget> targets)
    {
        context.Before.Rights.RequirePublish(context.Change.Paths, targets);
        Validate(context);

        foreach (var policy in Policies)
        {
            policy.Apply(context);
        }

        return ReleaseEncoder.Encode(context, withKeys: true);
    }
}
