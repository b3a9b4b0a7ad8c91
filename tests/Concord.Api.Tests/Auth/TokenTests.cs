using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Concord.AccessControl;
using Concord.Mvcc.Auth;
using Concord.Store;
using Concord.Tests.Mvcc.Access;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Auth;

/// <summary>Which user a token names, how long it is valid, and on which member.</summary>
public sealed class TokenTests : IDisposable
{
    private static readonly TimeSpan Ttl = TimeSpan.FromMinutes(5);

    private readonly FakeTimeProvider _time = new(DateTimeOffset.UnixEpoch.AddSeconds(1));
    private readonly AuthStore _store = AuthStore.Enabled();
    private readonly string _folder = Directory.CreateTempSubdirectory("concord-test-").FullName;

    [Fact]
    public async Task A_token_is_known_at_every_member_and_after_a_restart()
    {
        using var first = Signed();
        using var second = Signed();
        var token = first.Issue(_store.Auth, "alice");
        Assert.Equal("alice", (await second.RecogniseAsync(_store.Auth, token)).Caller!.User);
        Assert.NotEqual(token, first.Issue(_store.Auth, "alice"));

        using var other = new SignedTokens(2, Ttl, _time);
        await RefusedAsync(other, token, AuthRefusal.InvalidToken);
    }

    [Fact]
    public async Task A_token_lasts_from_its_last_use_where_it_is_used_and_from_its_issue_elsewhere()
    {
        using var used = Signed();
        using var elsewhere = Signed();
        var token = used.Issue(_store.Auth, "alice");
        for (var i = 0; i < 5; i++)
        {
            Assert.NotNull((await used.RecogniseAsync(_store.Auth, token)).Caller);
            _time.Advance(Ttl / 2);
        }

        await RefusedAsync(elsewhere, token, AuthRefusal.InvalidToken);
        Assert.NotNull((await used.RecogniseAsync(_store.Auth, token)).Caller);
        _time.Advance(Ttl + TimeSpan.FromSeconds(1));
        await RefusedAsync(used, token, AuthRefusal.InvalidToken);
        await RefusedAsync(used, token, AuthRefusal.InvalidToken);
    }

    [Fact]
    public async Task A_token_that_is_only_recalled_lasts_from_its_last_use_too()
    {
        using var tokens = Signed();
        var token = tokens.Issue(_store.Auth, "alice");
        Assert.Null(tokens.Recall(_store.Auth, TokenId.Of(token)));
        await tokens.RecogniseAsync(_store.Auth, token);
        for (var i = 0; i < 8; i++)
        {
            _time.Advance(Ttl / 2);
            Assert.Equal("alice", tokens.Recall(_store.Auth, TokenId.Of(token))?.User);
        }

        _time.Advance(Ttl + TimeSpan.FromSeconds(1));
        Assert.Null(tokens.Recall(_store.Auth, TokenId.Of(token)));
    }

    [Fact]
    public async Task A_json_web_token_is_recalled_only_until_it_expires()
    {
        using var tokens = new JwtTokens(
            AuthTokenOption.Parse($"jwt,sign-method=HS256,priv-key={PrivateKey("HS256")},ttl=1m"),
            _time
        );
        var token = tokens.Issue(_store.Auth, "alice");
        Assert.Null(tokens.Recall(_store.Auth, TokenId.Of(token)));
        await tokens.RecogniseAsync(_store.Auth, token);

        _time.Advance(TimeSpan.FromSeconds(59));
        Assert.Equal(new("alice", _store.Auth.Revision), tokens.Recall(_store.Auth, TokenId.Of(token)));
        _time.Advance(TimeSpan.FromSeconds(1));
        await RefusedAsync(tokens, token, AuthRefusal.InvalidToken);
    }

    [ResourceTest]
    [Fact]
    public async Task A_long_token_is_remembered_without_its_text_or_a_copy_of_its_name()
    {
        var name = new string('n', AuthLimits.NameCharactersMax);
        _store.Ok(new AddUser(name, "h", HasNoPassword: false));
        using var tokens = Signed();
        var (used, unused) = (tokens.Issue(_store.Auth, name), tokens.Issue(_store.Auth, name));
        _time.Advance(Ttl * 0.75);
        var text = UseCopy();
        GC.Collect();
        Assert.False(text.IsAlive);

        _time.Advance(Ttl * 0.75);
        Assert.Same(_store.Auth.User(name)!.Name, (await tokens.RecogniseAsync(_store.Auth, used)).Caller?.User);
        await RefusedAsync(tokens, unused, AuthRefusal.InvalidToken);

        [MethodImpl(MethodImplOptions.NoInlining)]
        WeakReference UseCopy()
        {
            var copy = new string(used.AsSpan());
            Assert.True(tokens.RecogniseAsync(_store.Auth, copy).AsTask().IsCompletedSuccessfully);
            return new(copy);
        }
    }

    [Fact]
    public async Task Any_change_makes_a_token_invalid()
    {
        using var tokens = Signed();
        var token = tokens.Issue(_store.Auth, "alice");
        var known = 0;
        for (var i = 0; i < token.Length; i++)
        {
            var forged = $"{token[..i]}{(token[i] == 'A' ? 'B' : 'A')}{token[(i + 1)..]}";

            // For an unknown key number, the member reads the newest state. There is still no such key.
            var verdict = await tokens.RecogniseAsync(_store.Auth, forged);
            known += verdict.Caller is null ? 0 : 1;
        }

        Assert.Equal(0, known);
        await RefusedAsync(tokens, "", AuthRefusal.InvalidToken);
        await RefusedAsync(tokens, "x", AuthRefusal.InvalidToken);
        await RefusedAsync(tokens, token[..^1], AuthRefusal.InvalidToken);
    }

    /// <summary>
    /// The server remembers each form of a token on its own. So nobody may make thousands of them from one token.
    /// </summary>
    [Theory]
    [InlineData(" ")]
    [InlineData("\t ")]
    [InlineData("=")]
    public async Task A_token_has_one_form(string more)
    {
        using var tokens = Signed();
        var token = tokens.Issue(_store.Auth, "alice");
        await RefusedAsync(tokens, token + more, AuthRefusal.InvalidToken);
        await RefusedAsync(tokens, token.Insert(8, more), AuthRefusal.InvalidToken);
        await RefusedAsync(tokens, more + token, AuthRefusal.InvalidToken);
    }

    [Fact]
    public async Task A_member_that_is_behind_recognises_that_a_token_is_newer_than_its_state()
    {
        using var tokens = Signed();
        var behind = _store.Auth;
        _store.Ok(new AddUser("new", "h", HasNoPassword: false));
        var token = tokens.Issue(_store.Auth, "new");
        Assert.True((await tokens.RecogniseAsync(behind, token)).IsAhead);
        Assert.Equal("new", (await tokens.RecogniseAsync(_store.Auth, token)).Caller!.User);

        _store.Ok(new ReplaceTokenKey(1, new byte[] { 7 }, 1));
        var next = tokens.Issue(_store.Auth, "new");
        Assert.True((await tokens.RecogniseAsync(behind, next)).IsAhead);
    }

    [Fact]
    public async Task A_key_is_good_until_the_second_next()
    {
        using var tokens = Signed();
        var token = tokens.Issue(_store.Auth, "alice");
        _store.Ok(new ReplaceTokenKey(1, new byte[] { 7 }, 1));
        Assert.NotNull((await tokens.RecogniseAsync(_store.Auth, token)).Caller);
        _store.Ok(new ReplaceTokenKey(2, new byte[] { 8 }, 1));
        await RefusedAsync(tokens, token, AuthRefusal.InvalidToken);
    }

    /// <summary>
    /// Keys are also replaced while nobody signs in. Otherwise a key from an old backup could be used forever.
    /// </summary>
    [Fact]
    public async Task A_key_ends_by_age_though_nothing_replaces_it()
    {
        using var tokens = new SignedTokens(1, TimeSpan.FromDays(365), _time);
        var used = tokens.Issue(_store.Auth, "alice");
        _time.Advance(TimeSpan.FromDays(2) - TimeSpan.FromSeconds(1));
        Assert.NotNull((await tokens.RecogniseAsync(_store.Auth, used)).Caller);
        var fresh = tokens.Issue(_store.Auth, "alice");
        _time.Advance(TimeSpan.FromSeconds(1));
        await RefusedAsync(tokens, used, AuthRefusal.InvalidToken);
        await RefusedAsync(tokens, fresh, AuthRefusal.InvalidToken);

        _store.Ok(new ReplaceTokenKey(1, new byte[] { 7 }, _time.GetUtcNow().ToUnixTimeSeconds()));
        await RefusedAsync(tokens, fresh, AuthRefusal.InvalidToken);
        Assert.NotNull((await tokens.RecogniseAsync(_store.Auth, tokens.Issue(_store.Auth, "alice"))).Caller);
    }

    [Fact]
    public async Task A_secret_given_as_the_public_key_recognises_and_does_not_issue()
    {
        var secret = PrivateKey("HS256");
        using var issuer = new JwtTokens(AuthTokenOption.Parse($"jwt,sign-method=HS256,priv-key={secret}"), _time);
        using var checker = new JwtTokens(AuthTokenOption.Parse($"jwt,sign-method=HS256,pub-key={secret}"), _time);
        Assert.False(checker.CanIssue);
        Assert.NotNull((await checker.RecogniseAsync(_store.Auth, issuer.Issue(_store.Auth, "alice"))).Caller);
    }

    [Theory]
    [InlineData("RS256")]
    [InlineData("PS384")]
    [InlineData("ES256")]
    [InlineData("HS256")]
    public async Task A_json_web_token_names_its_user_until_rights_change_or_time_runs_out(string method)
    {
        var option = AuthTokenOption.Parse($"jwt,sign-method={method},priv-key={PrivateKey(method)},ttl=5m");
        using var first = new JwtTokens(option, _time);
        using var second = new JwtTokens(option, _time);
        var token = first.Issue(_store.Auth, "alice");
        Assert.Equal(
            new Caller("alice", _store.Auth.Revision),
            (await second.RecogniseAsync(_store.Auth, token)).Caller
        );
        await RefusedAsync(second, token + "x", AuthRefusal.InvalidToken);

        var behind = _store.Auth;
        _store.Ok(new AddRole("any"));
        await RefusedAsync(second, token, AuthRefusal.OldRevision);
        var newer = first.Issue(_store.Auth, "alice");
        Assert.True((await second.RecogniseAsync(behind, newer)).IsAhead);
        _time.Advance(Ttl + TimeSpan.FromSeconds(1));
        await RefusedAsync(second, newer, AuthRefusal.InvalidToken);
    }

    [Fact]
    public async Task The_public_key_recognises_and_does_not_issue()
    {
        using var rsa = RSA.Create(2048);
        var (whole, half) = (
            File("rsa.pem", rsa.ExportPkcs8PrivateKeyPem()),
            File("rsa.pub", rsa.ExportSubjectPublicKeyInfoPem())
        );
        using var issuer = new JwtTokens(AuthTokenOption.Parse($"jwt,sign-method=RS256,priv-key={whole}"), _time);
        using var checker = new JwtTokens(AuthTokenOption.Parse($"jwt,sign-method=RS256,pub-key={half}"), _time);
        Assert.False(checker.CanIssue);
        Assert.NotNull((await checker.RecogniseAsync(_store.Auth, issuer.Issue(_store.Auth, "alice"))).Caller);
        using var other = new JwtTokens(
            AuthTokenOption.Parse($"jwt,sign-method=RS256,priv-key={PrivateKey("RS256")}"),
            _time
        );
        await RefusedAsync(checker, other.Issue(_store.Auth, "alice"), AuthRefusal.InvalidToken);

        // The public key is used as a shared secret, which is a well-known attack.
        using var confused = new JwtTokens(AuthTokenOption.Parse($"jwt,sign-method=HS256,priv-key={half}"), _time);
        await RefusedAsync(checker, confused.Issue(_store.Auth, "root"), AuthRefusal.InvalidToken);
    }

    [Fact]
    public async Task A_token_without_a_name_does_not_stand_for_the_server()
    {
        using var tokens = new JwtTokens(
            AuthTokenOption.Parse($"jwt,sign-method=HS256,priv-key={PrivateKey("HS256")}"),
            _time
        );
        var token = tokens.Issue(_store.Auth with { Revision = 1_000_000 }, "");

        Assert.Null((await tokens.RecogniseAsync(_store.Auth, token)).Caller);
    }

    [Fact]
    public async Task A_token_of_an_issuer_that_does_not_follow_the_rights_is_good_in_the_newest_state()
    {
        using var tokens = new JwtTokens(
            AuthTokenOption.Parse($"jwt,sign-method=HS256,priv-key={PrivateKey("HS256")},ttl=1h30m"),
            _time
        );
        var old = _store.Auth;
        _store.Ok(new AddRole("any"));
        var token = tokens.Issue(_store.Auth, "alice");

        var verdict = await tokens.RecogniseAsync(old, token);

        Assert.Equal((new Caller("alice", _store.Auth.Revision), true), (verdict.Caller, verdict.IsAhead));
        _time.Advance(TimeSpan.FromMinutes(89));
        Assert.NotNull((await tokens.RecogniseAsync(old, token)).Caller);
        _time.Advance(TimeSpan.FromMinutes(2));
        await RefusedAsync(tokens, token, AuthRefusal.InvalidToken);
    }

    [Theory]
    [InlineData("other", "'other' is not a kind of token")]
    [InlineData("jwt", "jwt needs sign-method=")]
    [InlineData("jwt,sign-method=none,priv-key=x", "'none' is not a sign-method")]
    [InlineData("jwt,sign-method=RS256", "jwt needs priv-key=FILE to sign")]
    [InlineData("jwt,sign-method=RS256,priv-key=x,ttl=5", "'5' is not a time to live")]
    [InlineData("jwt,sign-method=RS256,priv-key=x,foo=1", "'foo=1' is not known")]
    public void A_wrong_option_says_what_and_what_else(string text, string expected) =>
        Assert.StartsWith(
            expected,
            Assert.Throws<AuthTokenOptionException>(() => AuthTokenOption.Parse(text)).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("RS256", "missing.pem", null, "the file of priv-key=")]
    [InlineData("RS256", "bad.pem", "nonsense", "the file of priv-key=")]
    [InlineData("HS512", "short", "secret", "needs 64 or more")]
    public void A_wrong_key_is_named(string method, string name, string? content, string expected)
    {
        var path = Path.Combine(_folder, name);
        if (content is not null)
        {
            File(name, content);
        }

        var error = Assert.Throws<AuthTokenOptionException>(() =>
            new JwtTokens(AuthTokenOption.Parse($"jwt,sign-method={method},priv-key={path}"), _time)
        );
        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private SignedTokens Signed() => new(1, Ttl, _time);

    private async Task RefusedAsync(TokenIssuer tokens, string token, AuthRefusal refusal)
    {
        var verdict = await tokens.RecogniseAsync(_store.Auth, token);
        Assert.Equal((null, refusal, false), (verdict.Caller, verdict.Refusal, verdict.IsAhead));
        Assert.Null(tokens.Recall(_store.Auth, TokenId.Of(token)));
    }

    private string PrivateKey(string method)
    {
        if (method.StartsWith("HS", StringComparison.Ordinal))
        {
            return File("secret", new string('s', 64));
        }

        using AsymmetricAlgorithm key = method.StartsWith("ES", StringComparison.Ordinal)
            ? ECDsa.Create(ECCurve.NamedCurves.nistP256)
            : RSA.Create(2048);
        return File("key.pem", key.ExportPkcs8PrivateKeyPem());
    }

    private string File(string name, string content)
    {
        var path = Path.Combine(_folder, name);
        System.IO.File.WriteAllText(path, content);
        return path;
    }
}
