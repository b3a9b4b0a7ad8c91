using Concord.Configuration.Model;
using static Concord.Protocol.V1.Impact;

namespace Concord.Configuration.Delivery;

public static class ImpactMessages
{
    public static Protocol.V1.Impact Of(ChangeImpact impact) =>
        new()
        {
            Instances = impact.Instances,
            LockOuts = { impact.LockOuts.Select(Message) },
            RestartInstances = impact.RestartInstances,
            RestartKeys =
            {
                impact.RestartKeys.Select(static one => new Types.RestartKey
                {
                    Key = one.Key,
                    Instances = one.Instances,
                }),
            },
            MoreRestartKeys = impact.MoreRestartKeys,
            UnknownUsage = impact.UnknownUsage,
            Programs = Message(impact.Programs),
            PacedPrograms = impact.PacedPrograms,
            Workloads = Message(impact.Workloads),
            FlagsOn = Message(impact.FlagsOn),
            KilledFlags =
            {
                impact.KilledFlags.Select(static one => new Types.KilledFlag
                {
                    Name = one.Name,
                    Release = one.Release,
                }),
            },
            RestoredSecrets = Message(impact.RestoredSecrets),
            KeptSecrets = Message(impact.KeptSecrets),
            KeptFlags = Message(impact.KeptFlags),
            DeletedFor = Message(impact.DeletedFor),
            StoppedMirrors = Message(impact.StoppedMirrors),
            Unconfirmed = { impact.Unconfirmed },
            WithoutCanary = Message(impact.WithoutCanary),
            Pinned = Message(impact.OnFixedRelease),
            Accepted = Message(impact.Accepted ?? Tally.None),
            Rejected = Message(impact.Rejected ?? Tally.None),
            Rejections = { impact.Rejections?.Select(Message) ?? [] },
            AlreadyRejecting = Message(impact.AlreadyRejecting ?? Tally.None),
            NotAsked = Message(impact.NotAsked ?? Tally.None),
            Silent = { impact.Silent },
            Incomplete = impact.Incomplete,
            Lines = { impact.Lines.Select(Message) },
        };

    private static Types.Tally Message(Tally tally) => new() { Count = tally.Count, Names = { tally.Names } };

    private static Types.Rejection Message(Rejection rejection) =>
        new()
        {
            Scope = rejection.Scope,
            Instance = rejection.Instance,
            Reason = rejection.Reason,
        };

    private static Types.LockOut Message(LockOut lockOut) =>
        new()
        {
            Missing =
            {
                lockOut.Missing.Select(static one => new Types.MissingGrant
                {
                    Right = one.Right,
                    Scope = one.Scope,
                    IsImported = one.IsImported,
                }),
            },
            IsNew = lockOut.IsNew,
            Instances = Message(lockOut.Instances),
            Users = Message(lockOut.Users),
            Roles = Message(lockOut.Roles),
            Applications = Message(lockOut.Applications),
        };

    private static Types.Line Message(ImpactLine line) =>
        new()
        {
            Kind = line.Kind,
            IsWarning = line.IsWarning,
            Text = line.Text,
            Remedy = line.Remedy,
        };
}
