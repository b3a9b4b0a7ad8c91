using System.Globalization;
using System.Security.Cryptography;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.WebConsole.Pages.FeatureFlags;

/// <summary>Reads the form of a flag. The server checks the values.</summary>
internal static class FlagForm
{
    public const string ShownField = "shown";

    /// <param name="present">The flag that the form has shown.</param>
    public static FlagInfo Read(Visit visit, FlagInfo present)
    {
        var groups = Column("group").Zip(Column("group-percent"));
        var variants = Column("variant").Zip(Column("variant-percent"), Column("variant-value"));
        var flag = new FlagInfo
        {
            Name = visit.Form("name").Trim(),
            Version = visit.Form("version"),
            Enabled = visit.Form("enabled") == "on",
            Description = visit.Form("description"),
            Owner = visit.Form("owner").Trim(),
            Users = { Names("users") },
            ExcludedUsers = { Names("excluded") },
            Groups =
            {
                from one in groups
                where one.First.Trim().Length > 0
                select new FlagInfo.Types.Group { Name = one.First.Trim(), Percent = Number(one.Second, 100) },
            },
            Variants =
            {
                from one in variants
                where one.First.Trim().Length > 0
                select new FlagInfo.Types.Variant
                {
                    Name = one.First.Trim(),
                    Percent = Number(one.Second, 0),
                    Value = one.Third,
                },
            },
            DefaultVariant = visit.Form("default").Trim(),
        };

        // As on the command line, the first users or groups limit a flag to them.
        flag.Percent = Number(visit.Form("percent"), flag.Users.Count + flag.Groups.Count > 0 ? 0 : 100);
        return flag;

        // A document can have a name with a comma, such as one from LDAP.
        IEnumerable<string> Names(string field) =>
            Split(visit.Form(field), '\n')
                .SelectMany(line =>
                    present.Users.Contains(line) || present.ExcludedUsers.Contains(line) ? [line] : Split(line, ',')
                );

        IEnumerable<string> Column(string name) => visit.Http.Request.Form[name].OfType<string>();
    }

    /// <summary>Identifies a flag as the form shows it, with its draft.</summary>
    public static string Mark(FlagInfo shown) => Convert.ToHexStringLower(SHA256.HashData(shown.ToByteArray()));

    /// <summary>
    /// Fields are compared with the present flag, so that must be the one that was shown. A draft may also have rules
    /// that the form lacks, so the form cannot publish it.
    /// </summary>
    /// <exception cref="RpcException">Saving would drop a part of a draft.</exception>
    public static void RequireShown(Visit visit, FlagInfo present, bool isDraft)
    {
        var hasShownDraft = visit.Form("drafted").Length > 0;
        if (isDraft ? (hasShownDraft || present.IsDrafted) && visit.Form(ShownField) != Mark(present) : hasShownDraft)
        {
            throw new RpcException(
                new(
                    StatusCode.Aborted,
                    isDraft
                        ? "Somebody has changed this flag or its draft since you opened the page. Open it again."
                        : "Publish a drafted flag on the tab Changes."
                )
            );
        }
    }

    /// <summary>Only changed fields are written, so the others keep their text and what they inherit.</summary>
    public static IEnumerable<string> ChangedFields(FlagInfo before, FlagInfo after)
    {
        var (users, groups) = (!before.Users.Equals(after.Users), !before.Groups.Equals(after.Groups));
        (string Name, bool IsChanged)[] fields =
        [
            ("enabled", before.Enabled != after.Enabled),
            ("description", before.Description != after.Description),
            ("owner", before.Owner != after.Owner),
            ("percent", before.Percent != after.Percent || users || groups),
            ("users", users),
            ("groups", groups),
            ("excluded_users", !before.ExcludedUsers.Equals(after.ExcludedUsers)),
            ("variants", !before.Variants.Equals(after.Variants)),
            ("default_variant", before.DefaultVariant != after.DefaultVariant),
        ];
        return fields.Where(static one => one.IsChanged).Select(static one => one.Name);
    }

    public static string[] Split(string text, char separator) =>
        text.Split(separator, StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static double Number(string text, double whenEmpty) =>
        text.Length == 0 ? whenEmpty
        : double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number
        : double.NaN;
}
