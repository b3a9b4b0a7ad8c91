using Concord.Backups;
using Concord.Server.CommandLine;

namespace Concord.Tests.Backups;

public sealed class BackupSettingsTests
{
    [Theory]
    [InlineData("backup-interval", "15", "", "15m")]
    [InlineData("backup-interval", "0s", "", "from 1s")]
    [InlineData("backup-keep", "0", "", "1")]
    [InlineData("backup-to", "gs://bucket", "AWS_REGION", "s3://BUCKET/PREFIX")]
    [InlineData("backup-to", "s3://", "AWS_REGION", "s3://BUCKET/PREFIX")]
    [InlineData("backup-to", "s3://bucket/../other", "AWS_REGION", "s3://BUCKET/PREFIX")]
    [InlineData("backup-to", "s3://id:hunter2@bucket", "AWS_REGION", "AWS_SECRET_ACCESS_KEY")]
    [InlineData("backup-to", "s3://bucket", "", "AWS_REGION")]
    [InlineData("backup-to", "s3://bucket", "AWS_REGION AWS_ENDPOINT_URL", "https://HOST:PORT")]
    [InlineData("backup-to", "s3://bucket", "AWS_REGION AWS_SECRET_ACCESS_KEY", "Set both")]
    [InlineData("backup-to", "s3://bucket", "AWS_REGION AWS_S3_ADDRESSING_STYLE", "path, virtual or auto")]
    public void A_wrong_setting_is_refused_with_a_remedy(string flag, string value, string variables, string remedy)
    {
        var (_, problems) = ServerOptionsReader.Read(new Dictionary<string, string> { [flag] = value }, name =>
            variables.Split(' ').Contains(name) ? "hunter2" : null
        );

        var problem = Assert.Single(problems).ToString();
        Assert.Contains(flag, problem, StringComparison.Ordinal);
        Assert.Contains(remedy, problem, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("s3://bucket", "")]
    [InlineData("s3://bucket/", "")]
    [InlineData("s3://bucket/a b/ü+%20/", "a b/ü+%20/")]
    public void A_prefix_is_plain_text(string address, string prefix) =>
        Assert.Equal(prefix, S3Address.Parse(address, name => name == "AWS_REGION" ? "here" : null).Prefix);

    [Theory]
    [InlineData("", "", false)]
    [InlineData("https://account.r2.cloudflarestorage.com", "", true)]
    [InlineData("https://oss-cn-hangzhou-internal.aliyuncs.com", "", false)]
    [InlineData("https://s3.oss-cn-hangzhou.aliyuncs.com", "", false)]
    [InlineData("https://cos.ap-guangzhou.myqcloud.com", "", false)]
    [InlineData("https://cos.ap-guangzhou.myqcloud.com", "path", true)]
    [InlineData("https://bucket-1.cos.ap-guangzhou.myqcloud.com", "", true)]
    [InlineData("https://storage.test", "virtual", false)]
    public void The_endpoint_decides_where_the_bucket_is_named(string endpoint, string style, bool isInPath)
    {
        Dictionary<string, string> variables = new()
        {
            ["AWS_REGION"] = "here",
            ["AWS_ENDPOINT_URL"] = endpoint,
            ["AWS_S3_ADDRESSING_STYLE"] = style,
        };

        Assert.Equal(isInPath, S3Address.Parse("s3://bucket", variables.GetValueOrDefault).UsesPathStyle);
    }

    [Fact]
    public void A_name_is_read_as_written_and_no_mutation_throws()
    {
        var random = new Random(1);
        for (var i = 0; i < 2000; i++)
        {
            var name = new BackupName(
                DateTimeOffset.FromUnixTimeSeconds(random.Next()),
                (ulong)random.NextInt64() * 2,
                random.NextInt64(),
                (uint)random.Next(1 << 24)
            );
            var text = name.ToString();
            var at = random.Next(text.Length);
            var mutated = text[..at] + (char)random.Next(128) + text[(at + random.Next(2))..];

            Assert.Equal(name, BackupName.Parse(text));
            Assert.Null(BackupName.Parse(text[..at]));
            Assert.Equal(mutated, BackupName.Parse(mutated)?.ToString() ?? mutated);
        }
    }
}
