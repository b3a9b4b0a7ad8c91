using System.Globalization;
using Concord.Cli.Access;
using Concord.Cli.Kv;
using Concord.Client.Approvals;
using Concord.Client.Kv;
using Concord.Configuration.Bulk;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using ConfigurationGrant = Concord.Protocol.V1.ConfigurationGrant;
using ConfigurationRight = Concord.Protocol.V1.ConfigurationRight;
using Fields = System.Collections.Generic.Dictionary<string, Concord.Cli.AccessFiles.YamlValue>;
using JwtTrustRule = Concord.Protocol.V1.JwtTrustRule;
using RoleTemplate = Concord.Protocol.V1.RoleTemplate;

namespace Concord.Cli.AccessFiles;

/// <summary>Reads access files, and checks all that needs no server.</summary>
internal sealed class AccessReader
{
    /// <summary>It is at the top of the directory, where no file can be an application.</summary>
    public const string FileName = "concord-access.yaml";

    private readonly AccessSet _set = new();

    /// <summary>The access files of a directory, such as concord-access.yaml and concord-access.shop.yaml.</summary>
    public static List<string> FilesIn(string root) =>
        [
            .. ConfigFolder
                .Entries(root)
                .Where(static one =>
                    Path.GetFileName(one).StartsWith("concord-access", StringComparison.OrdinalIgnoreCase)
                    && Path.GetExtension(one).ToUpperInvariant() is ".YAML" or ".YML"
                    && File.Exists(one)
                ),
        ];

    public static AccessSet Read(IEnumerable<string> files)
    {
        var reader = new AccessReader();
        foreach (var file in files)
        {
            reader.Add(YamlValue.Parse(file, ConfigFolder.ReadText(file, ConfigFormat.Yaml)));
        }

        return reader._set;
    }

    private void Add(YamlValue top)
    {
        // The version comes first, because a newer format has fields that this one does not know.
        var version = top.Pairs.FirstOrDefault(static one => one.Key.Text == "version").Value;
        if (version?.Text != "1")
        {
            throw version is null
                ? top.Place.Error("The version of the format is missing.", "Begin the file with 'version: 1'.")
                : version.Place.Error("This command reads only version 1.", "Write 1, or use a newer concord.");
        }

        var sections = top.Fields("an access file", "version", "roles", "shares", "trust", "policies");
        if (sections.TryGetValue("roles", out var roles))
        {
            _set.Roles ??= [];
            foreach (var (name, role) in roles.Pairs)
            {
                _set.Roles.Add(Define("role", name.Text, name), Role(name, role));
            }
        }

        if (sections.TryGetValue("shares", out var shares))
        {
            _set.Shares ??= [];
            foreach (var (name, importers) in shares.Pairs)
            {
                foreach (var with in importers.Items)
                {
                    var share = ShareOf(name, with);
                    Define("share", $"{share}", with);
                    _set.Shares.Add(share);
                }
            }
        }

        if (sections.TryGetValue("trust", out var trust))
        {
            _set.Trust ??= [];
            foreach (var (name, rule) in trust.Pairs)
            {
                _set.Trust.Add(Define("trust", name.Text, name), Rule(name, rule));
            }
        }

        if (sections.TryGetValue("policies", out var policies))
        {
            _set.Policies ??= [];
            foreach (var (name, fields) in policies.Pairs)
            {
                var policy = Policy(name, fields);
                _set.Policies.Add(Define("policy", policy.Pattern, name), policy);
            }
        }
    }

    private string Define(string kind, string name, YamlValue at) =>
        _set.Places.TryAdd($"{kind} {name}", at.Place)
            ? name
            : throw at.Place.Error($"'{name}' is also at {_set.Places[$"{kind} {name}"]}.", "Keep one of the two.");

    private static List<RoleRight> Role(YamlValue name, YamlValue role)
    {
        if (name.Text is "" or AccessSet.RootRole)
        {
            throw name.Place.Error($"Files cannot define the role '{name.Text}'.", "Choose another name.");
        }

        var fields = role.Fields("a role", "template", "on", RoleRight.Configs, RoleRight.Services, RoleRight.Keys);
        return
        [
            .. Template(fields),
            .. Items(fields, RoleRight.Configs).Select(ConfigRight),
            .. Items(fields, RoleRight.Services).Select(ServiceRight),
            .. Items(fields, RoleRight.Keys).Select(KeyRight),
        ];
    }

    private static List<RoleRight> Template(Fields fields)
    {
        var (template, on) = (fields.GetValueOrDefault("template"), fields.GetValueOrDefault("on"));
        if (template is null || on is null)
        {
            return (template ?? on) is { } alone
                ? throw alone.Place.Error("'template' and 'on' belong together.", "Write both. on: '*' means all.")
                : [];
        }

        var named = RoleTemplate.Named(template.OneOf("a template", RoleTemplate.All.Select(static one => one.Name)));
        var (grants, keys) = Checked(on, () => named.For(on.Text));
        var permissions = keys.Select(static one => new KeyPermission(
            one.Writes ? KeyAccess.ReadWrite : KeyAccess.Read,
            one.IsPrefix ? KeyRange.Prefix(one.Key) : KeyRange.Single(one.Key)
        ));
        return [.. grants.Select(RoleRight.Of), .. RoleRight.Describe([.. permissions])];
    }

    private static RoleRight ConfigRight(YamlValue line)
    {
        var (right, target) = Words(line, [.. ConfigurationRight.All.Select(static one => one.Name)]);
        var grant = Checked(line, () => ConfigurationGrant.Parse(ConfigurationRight.Find(right)!, target));
        return grant.CanMatch
            ? RoleRight.Of(grant)
            : throw line.Place.Error($"No configuration can match '{target}'.", ConfigurationGrant.NameRule);
    }

    private static RoleRight ServiceRight(YamlValue line)
    {
        var (right, target) = Words(line, RoleRight.ServiceRights);
        return RoleRight.OnServices(right, target.ToLowerInvariant())
            ?? throw line.Place.Error(
                $"'{target}' does not name services.",
                "Write SERVICE or SERVICE/ENV, where SERVICE has * only at its end. 'maintain' takes no ENV."
            );
    }

    private static (string Right, string Target) Words(YamlValue line, IReadOnlyList<string> rights) =>
        line.Text.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var right, var target]
            ? (line.Choose(right, "a right", rights), target)
            : throw line.Place.Error($"'{line.Text}' is not a right and a target.", $"Write '{rights[0]} orders'.");

    private static RoleRight KeyRight(YamlValue line)
    {
        var fields = line.Fields("a permission", "access", "key", "prefix", "from", "to", "encoding");
        var word = Required(fields, "access", line).OneOf("a kind of access", "read", "write", "readwrite");
        var encoding = fields.GetValueOrDefault("encoding")?.OneOf("an encoding", "text", "hex", "base64") ?? "text";
        var range = (Bytes("key"), Bytes("prefix"), Bytes("from"), Bytes("to")) switch
        {
            ({ IsEmpty: false } key, null, null, null) => KeyRange.Single(key),
            (null, { } prefix, null, null) => KeyRange.Prefix(prefix),
            (null, null, { } start, null) => KeyRange.From(start),
            (null, null, { } start, { } end) when start.CompareTo(end) < 0 => KeyRange.Between(start, end),
            _ => throw line.Place.Error(
                "This permission does not name one range of keys.",
                "Give 'key', or 'prefix', or 'from' and perhaps a greater 'to'."
            ),
        };
        return RoleRight.Of(new KeyPermission(Enum.Parse<KeyAccess>(word, ignoreCase: true), range));

        KvBytes? Bytes(string field)
        {
            if (fields.GetValueOrDefault(field)?.Text is not { } text)
            {
                return null;
            }

            try
            {
                return Enum.Parse<KvEncoding>(encoding, ignoreCase: true).Decode(text);
            }
            catch (CommandException wrong)
            {
                throw fields[field].Place.Error(wrong.Message, "Correct it, or remove 'encoding'.");
            }
        }
    }

    private static Share ShareOf(YamlValue application, YamlValue with)
    {
        var pattern = with.Text.ToLowerInvariant();
        return pattern.Length <= ConfigLimits.ApplicationCharacters && ConfigNames.IsName(pattern.Replace('*', 'x'))
            ? new(Checked(application, () => ConfigNames.Application(application.Text, "")), pattern)
            : throw with.Place.Error(
                $"'{with.Text}' does not name applications.",
                "Name the importers without an environment, as in 'shop-*'."
            );
    }

    private static JwtTrustRule Rule(YamlValue name, YamlValue value)
    {
        string[] known = ["issuer", "audience", "claims", "roles", "jwks", "jwks-url", "issuer-ca"];
        var fields = value.Fields("a trust rule", known);
        var claims = Required(fields, "claims", name);
        var rule = new JwtTrustRule
        {
            Name = name.Text,
            Issuer = Filled(Required(fields, "issuer", name)),
            Audience = Optional("audience") ?? "concord",
            Claims = { claims.Pairs.ToDictionary(static one => Filled(one.Key), static one => Filled(one.Value)) },
            Roles = { Required(fields, "roles", name).Items.Select(Filled).Distinct() },
            Keys = Optional("jwks") ?? "",
            KeysUrl = Optional("jwks-url") ?? "",
            CertificateAuthority = Optional("issuer-ca") ?? "",
        };
        if (rule.Name.Length is 0 or > 64 || !rule.Name.ToLowerInvariant().All(ConfigNames.IsNameCharacter))
        {
            throw name.Place.Error("This cannot name a rule.", "Use 1 to 64 letters, digits, '.', '_' and '-'.");
        }

        if (rule.Claims.Count == 0)
        {
            throw claims.Place.Error("A rule needs a claim.", "Add one, such as sub: system:serviceaccount:shop:*");
        }

        return rule.Keys.Length > 0 && (rule.KeysUrl.Length > 0 || rule.CertificateAuthority.Length > 0)
            ? throw name.Place.Error("A rule with 'jwks' loads no keys.", "Remove it, or 'jwks-url' and 'issuer-ca'.")
            : rule;

        string? Optional(string field) => fields.TryGetValue(field, out var one) ? Filled(one) : null;
    }

    private static PublishPolicy Policy(YamlValue name, YamlValue value)
    {
        var fields = value.Fields("a policy", PolicyRules.Fields);
        var policy = new PublishPolicy(
            name.Text,
            Number("approvals") ?? 0,
            Texts("approvers"),
            fields.GetValueOrDefault("strategy")?.Text ?? "",
            Texts("freezes"),
            fields.GetValueOrDefault("time-zone")?.Text ?? "UTC"
        )
        {
            AllowsFlagOff = IsTrue("allow-flag-off"),
            RefusesLockOuts = IsTrue("refuse-lock-outs"),
            Rollout = new()
            {
                Steps = Texts("steps"),
                Bake = Time("bake"),
                GateTimeout = Time("gate-timeout"),
                TolerancePercent = Number("tolerate"),
                Manual = IsTrue("manual"),
            },
        };
        try
        {
            return PolicyRules.AsStored(policy);
        }
        catch (ConfigException wrong)
        {
            var at = fields.GetValueOrDefault(wrong.Error.Field.Split('.')[^1].Replace('_', '-')) ?? name;
            throw at.Place.Error(wrong.Error.Message, wrong.Error.Remedy);
        }

        List<string> Texts(string field) => [.. Items(fields, field).Select(Filled)];

        bool IsTrue(string field) => fields.GetValueOrDefault(field)?.IsTrue is true;

        int? Number(string field) =>
            !fields.TryGetValue(field, out var one) ? null
            : int.TryParse(one.Text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
            : throw one.Place.Error($"'{one.Text}' is not a whole number.", "Write digits only.");

        TimeSpan? Time(string field) =>
            fields.TryGetValue(field, out var one)
                ? TimeOption.Read(one.Text, canBeZero: true)
                    ?? throw one.Place.Error($"'{one.Text}' is not a time of at most a day.", "Write 30s, 5m or 1h.")
                : null;
    }

    private static IReadOnlyList<YamlValue> Items(Fields fields, string field) =>
        fields.GetValueOrDefault(field)?.Items ?? [];

    private static YamlValue Required(Fields fields, string field, YamlValue owner) =>
        fields.GetValueOrDefault(field) ?? throw owner.Place.Error($"The field '{field}' is missing.", "Add it.");

    private static string Filled(YamlValue value) =>
        value.Text.Length > 0
            ? value.Text
            : throw value.Place.Error("This text is empty.", "Fill it in, or remove it.");

    /// <summary>Gives the error of a shared check its place.</summary>
    private static T Checked<T>(YamlValue value, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (FormatException wrong)
        {
            throw value.Place.Error(wrong.Message, "Examples: orders, orders/prod, shop-*, */dev.");
        }
        catch (ConfigException wrong)
        {
            throw value.Place.Error(wrong.Error.Message, wrong.Error.Remedy);
        }
    }
}
