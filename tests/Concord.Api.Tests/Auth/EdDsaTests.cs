using System.Buffers.Text;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Concord.AccessControl;
using Concord.Tests.Mvcc.Access;
using Microsoft.Extensions.Time.Testing;
using Microsoft.IdentityModel.Tokens;

namespace Concord.Tests.Auth;

/// <summary>
/// Tokens signed with EdDSA (Ed25519). The values are from the standards, and the keys and signatures from openssl.
/// </summary>
public sealed class EdDsaTests : IDisposable
{
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UnixEpoch.AddSeconds(1));
    private readonly AuthStore _store = AuthStore.Enabled();
    private readonly string _folder = Directory.CreateTempSubdirectory("concord-test-").FullName;

    /// <summary>RFC 8032, section 7.1, tests 1 to 3.</summary>
    [Theory]
    [InlineData(
        "9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60",
        "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a",
        "",
        "e5564300c360ac729086e2cc806e828a84877f1eb8e5d974d873e065224901555"
            + "fb8821590a33bacc61e39701cf9b46bd25bf5f0595bbe24655141438e7a100b"
    )]
    [InlineData(
        "4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb",
        "3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c",
        "72",
        "92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da0"
            + "85ac1e43e15996e458f3613d0f11d8c387b2eaeb4302aeeb00d291612bb0c00"
    )]
    [InlineData(
        "c5aa8df43f9f837bedb7442f31dcb7b166d38535076f094b85ce3a2e0b4458f7",
        "fc51cd8e6218a1a38da47ed00230f0580816ed13ba3303ac5deb911548908025",
        "af82",
        "6291d657deec24024827e69c3abe01a30ce548a284743a445e3680d7db5ac3ac1"
            + "8ff9b538d16f290ae67f760984dc6594a7c15e9716ed28dc027beceea1ec40a"
    )]
    public void The_signatures_of_RFC_8032(string secret, string publicKey, string message, string signature)
    {
        var signer = Ed25519Key.FromPrivatePem(PrivatePem(Convert.FromHexString(secret)));
        var checker = Ed25519Key.FromPublicPem(PublicPem(Convert.FromHexString(publicKey)));

        Assert.Equal(signature, Convert.ToHexStringLower(Provider(signer).Sign(Convert.FromHexString(message))));
        Assert.True(Provider(checker).Verify(Convert.FromHexString(message), Convert.FromHexString(signature)));
        Assert.False(
            Provider(checker).Verify([.. Convert.FromHexString(message), 0], Convert.FromHexString(signature))
        );
        Assert.False(Provider(checker).Verify(Convert.FromHexString(message), Convert.FromHexString(signature)[..^1]));
    }

    /// <summary>RFC 8037, appendix A.4 and A.5.</summary>
    [Fact]
    public void The_token_of_RFC_8037()
    {
        var key = Ed25519Key.FromPrivatePem(
            PrivatePem(Base64Url.DecodeFromChars("nWGxne_9WmC6hEr0kuwsxERJxWl7MmkZcDusAxyuf2A"))
        );

        Assert.Equal("11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo", Base64Url.EncodeToString(key.Public.GetEncoded()));
        Assert.Equal(
            "hgyY0il_MGCjP0JzlnLWG1PPOt7-09PGcvMg3AIbQR6dWbhijcNR4ki4iylGjg5BhVsPt9g7sVvpAr_MuM0KAg",
            Base64Url.EncodeToString(
                Provider(key).Sign("eyJhbGciOiJFZERTQSJ9.RXhhbXBsZSBvZiBFZDI1NTE5IHNpZ25pbmc"u8.ToArray())
            )
        );
    }

    /// <summary>The server accepts signatures of openssl, and openssl accepts those of the server.</summary>
    [SystemTest]
    [Fact]
    public async Task Keys_and_tokens_of_openssl()
    {
        Assert.SkipUnless(await OpenSslAsync("version") == 0, "openssl is not installed");
        var (whole, half, signed, signature) = (
            Path.Combine(_folder, "key.pem"),
            Path.Combine(_folder, "key.pub"),
            Path.Combine(_folder, "signed"),
            Path.Combine(_folder, "signature")
        );
        Assert.Equal(0, await OpenSslAsync("genpkey", "-algorithm", "ed25519", "-out", whole));
        Assert.Equal(0, await OpenSslAsync("pkey", "-in", whole, "-pubout", "-out", half));

        var payload =
            $$"""{"username":"alice","revision":{{_store.Auth.Revision}},"exp":{{_time.GetUtcNow().ToUnixTimeSeconds() + 60}}}""";
        var content =
            $"{Base64Url.EncodeToString("""{"alg":"EdDSA","typ":"JWT"}"""u8)}.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(payload))}";
        await File.WriteAllTextAsync(signed, content, TestContext.Current.CancellationToken);
        Assert.Equal(
            0,
            await OpenSslAsync("pkeyutl", "-sign", "-rawin", "-inkey", whole, "-in", signed, "-out", signature)
        );
        using var checker = Tokens($"pub-key={half}");
        var theirs =
            $"{content}."
            + Base64Url.EncodeToString(await File.ReadAllBytesAsync(signature, TestContext.Current.CancellationToken));
        Assert.Equal("alice", (await checker.RecogniseAsync(_store.Auth, theirs)).Caller!.User);
        Assert.False(checker.CanIssue);

        using var issuer = Tokens($"pub-key={half},priv-key={whole}");
        var ours = issuer.Issue(_store.Auth, "alice");
        Assert.Equal("alice", (await checker.RecogniseAsync(_store.Auth, ours)).Caller!.User);
        await File.WriteAllTextAsync(signed, ours[..ours.LastIndexOf('.')], TestContext.Current.CancellationToken);
        await File.WriteAllBytesAsync(
            signature,
            Base64Url.DecodeFromChars(ours.AsSpan(ours.LastIndexOf('.') + 1)),
            TestContext.Current.CancellationToken
        );
        Assert.Equal(
            0,
            await OpenSslAsync(
                "pkeyutl",
                "-verify",
                "-rawin",
                "-pubin",
                "-inkey",
                half,
                "-in",
                signed,
                "-sigfile",
                signature
            )
        );
    }

    [Fact]
    public void Keys_that_do_not_fit_are_refused_with_the_reason()
    {
        var (one, other) = (
            Write("one.pem", PrivatePem(new byte[32])),
            Write("other.pem", PrivatePem([.. Enumerable.Repeat((byte)1, 32)]))
        );
        using var curve = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (ec, ecPublic) = (
            Write("ec.pem", curve.ExportPkcs8PrivateKeyPem()),
            Write("ec.pub", curve.ExportSubjectPublicKeyInfoPem())
        );
        var otherPublic = Write(
            "other.pub",
            PublicPem(Ed25519Key.FromPrivatePem(File.ReadAllText(other)).Public.GetEncoded())
        );

        Refused($"priv-key={one},pub-key={otherPublic}", "does not belong to priv-key=");
        Refused($"priv-key={ec}", "openssl genpkey -algorithm ed25519");
        Refused($"pub-key={ecPublic}", "openssl genpkey -algorithm ed25519");
        Refused($"pub-key={one}", "'-----BEGIN PUBLIC KEY-----' is needed");
        Refused($"priv-key={Write("text", "no key")}", "has no line '-----BEGIN PRIVATE KEY-----'");
        Refused($"priv-key={Write("short.pem", PrivatePem(new byte[31]))}", "is damaged");
        Refused($"priv-key={Path.Combine(_folder, "missing")}", "missing");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static SignatureProvider Provider(Ed25519Key key) =>
        key.CryptoProviderFactory.CreateForVerifying(key, "EdDSA");

    /// <summary>RFC 8410, section 7: the bytes before the 32 bytes of each such key.</summary>
    private static string PrivatePem(byte[] secret) =>
        PemEncoding.WriteString(
            "PRIVATE KEY",
            [
                0x30,
                (byte)(14 + secret.Length),
                .. Convert.FromHexString("020100300506032b657004"),
                (byte)(secret.Length + 2),
                4,
                (byte)secret.Length,
                .. secret,
            ]
        );

    private static string PublicPem(byte[] point) =>
        PemEncoding.WriteString("PUBLIC KEY", [.. Convert.FromHexString("302a300506032b6570032100"), .. point]);

    private static async Task<int> OpenSslAsync(params string[] arguments)
    {
        try
        {
            using var process = Process.Start(
                new ProcessStartInfo("openssl", arguments)
                {
                    RedirectStandardOutput = true,
                    RedirectStandardError = true,
                }
            )!;
            await process.WaitForExitAsync(TestContext.Current.CancellationToken);
            return process.ExitCode;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return -1;
        }
    }

    private JwtTokens Tokens(string keys) => new(AuthTokenOption.Parse($"jwt,{keys},sign-method=EdDSA"), _time);

    private void Refused(string keys, string expected) =>
        Assert.Contains(
            expected,
            Assert.Throws<AuthTokenOptionException>(() => Tokens(keys)).Message,
            StringComparison.Ordinal
        );

    private string Write(string name, string content)
    {
        var path = Path.Combine(_folder, name);
        File.WriteAllText(path, content);
        return path;
    }
}
