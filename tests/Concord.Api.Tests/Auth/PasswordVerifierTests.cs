using Concord.AccessControl;
using Concord.Mvcc.Auth;
using Concord.Tests.Mvcc.Access;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Auth;

public sealed class PasswordVerifierTests
{
    private const string Here = "127.0.0.1";

    private readonly FakeTimeProvider _time = new();
    private readonly AuthStore _store = new();

    [Fact]
    public async Task Many_callers_with_one_password_cost_one_check()
    {
        using var verifier = new PasswordVerifier(PasswordHashes.CostMin, _time);
        var alice = User("alice", "secret");
        var answers = await Task.WhenAll(
            Enumerable.Range(0, 5_000).Select(_ => verifier.VerifyAsync("alice", alice, "secret", Here).AsTask())
        );
        Assert.All(answers, Assert.True);
        Assert.Equal(1, verifier.Computed);
    }

    /// <summary>
    /// etcd accepted passwords that are longer than the part that bcrypt reads. This hash was made with libxcrypt.
    /// </summary>
    [Fact]
    public void A_long_password_that_came_with_its_hash_stays_good()
    {
        const string Hash = "$2b$04$abcdefghijklmnopqrstuuIAle5L4ue5XyAG2HTzAX6K2n8ZK1yhi";
        Assert.True(PasswordHashes.Verify(string.Concat(Enumerable.Repeat("long ", 20)), Hash));
        Assert.False(PasswordHashes.Verify(string.Concat(Enumerable.Repeat("lung ", 20)), Hash));
    }

    [Fact]
    public async Task Wrong_passwords_are_checked_each_time_and_never_good()
    {
        using var verifier = new PasswordVerifier(PasswordHashes.CostMin, _time);
        var alice = User("alice", "secret");
        Assert.False(await verifier.VerifyAsync("alice", alice, "wrong", Here));
        Assert.False(await verifier.VerifyAsync("alice", alice, "wrong", Here));
        Assert.Equal(2, verifier.Computed);
        Assert.True(await verifier.VerifyAsync("alice", alice, "secret", Here));
        Assert.False(await verifier.VerifyAsync("alice", alice, "secret\0", Here));
        Assert.False(await verifier.VerifyAsync("nobody", null, "secret", Here));
        Assert.Equal(4, verifier.Computed);
    }

    [Fact]
    public async Task A_verified_password_is_not_remembered_for_another_hash_or_forever()
    {
        using var verifier = new PasswordVerifier(PasswordHashes.CostMin, _time);
        Assert.True(await verifier.VerifyAsync("alice", User("alice", "secret"), "secret", Here));
        Assert.False(await verifier.VerifyAsync("bob", User("bob", "other"), "secret", Here));
        Assert.True(await verifier.VerifyAsync("alice", _store.Auth.User("alice"), "secret", Here));
        Assert.Equal(2, verifier.Computed);
        _time.Advance(TimeSpan.FromMinutes(21));
        Assert.True(await verifier.VerifyAsync("alice", _store.Auth.User("alice"), "secret", Here));
        Assert.Equal(3, verifier.Computed);
    }

    /// <summary>
    /// A client cannot distinguish an existing name from an unknown one.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Many_passwords_for_one_name_from_one_address_are_refused_and_nobody_else_notices(bool exists)
    {
        using var verifier = new PasswordVerifier(PasswordHashes.CostMin, TimeProvider.System);
        var (alice, bob) = (User("alice", "secret"), User("bob", "secret"));
        var outcomes = await Task.WhenAll(
            Enumerable
                .Range(0, 100)
                .Select(i => OutcomeAsync(verifier.VerifyAsync("alice", exists ? alice : null, $"wrong {i}", Here)))
        );
        var answered = outcomes.Count(static one => one == false);
        Assert.True(answered >= 16);
        Assert.Equal(100 - answered, outcomes.Count(static one => one is null));
        Assert.Equal(exists ? answered : 0, verifier.Computed);

        var flood = Enumerable
            .Range(0, 100)
            .Select(i => OutcomeAsync(verifier.VerifyAsync("alice", exists ? alice : null, $"wrong {i}", Here)))
            .ToList();
        Assert.True(await verifier.VerifyAsync("bob", bob, "secret", Here));
        Assert.True(await verifier.VerifyAsync("alice", alice, "secret", "10.0.0.1"));
        await Task.WhenAll(flood);
    }

    /// <summary>Otherwise each refusal would tell at once that a guess is wrong, for any number of guesses.</summary>
    [Fact]
    public async Task A_remembered_password_passes_the_limit_of_guesses_only_from_an_address_that_has_used_it()
    {
        const string Guesser = "10.0.0.1";

        using var verifier = SlowVerifier();
        var alice = User("alice", "secret");
        Assert.True(await verifier.VerifyAsync("alice", alice, "secret", Here));
        Assert.True(await verifier.VerifyAsync("alice", alice, "secret", "10.0.0.2"));
        Assert.Equal(1, verifier.Computed);

        foreach (var address in new[] { Guesser, Here })
        {
            for (var i = 0; i < 16; i++)
            {
                Assert.False(verifier.VerifyAsync("alice", alice, $"{address} {i}", address).AsTask().IsCompleted);
            }

            Assert.Null(await OutcomeAsync(verifier.VerifyAsync("alice", alice, "one more", address)));
        }

        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(await OutcomeAsync(verifier.VerifyAsync("alice", alice, "secret", Guesser)));
        Assert.True(await verifier.VerifyAsync("alice", alice, "secret", Here));
        Assert.True(await verifier.VerifyAsync("alice", alice, "secret", "10.0.0.3"));
    }

    [Theory]
    [InlineData("19 characters ~~~~~", true)]
    [InlineData("20 characters ~~~~~~", false)]
    [InlineData("short\0short\0short\0short", true)]
    public async Task Guesses_from_the_address_of_a_user_delay_only_a_short_password(string password, bool isShort)
    {
        using var verifier = SlowVerifier();
        var alice = User("alice", password);
        Assert.True(await verifier.VerifyAsync("alice", alice, password, Here));
        for (var i = 0; i < 16 + 200; i++)
        {
            _ = Attempt($"wrong {i}");
        }

        var waiting = Attempt(password);
        _time.Advance(TimeSpan.FromMilliseconds(1_990));
        Assert.Equal(isShort, !waiting.IsCompleted);
        _time.Advance(TimeSpan.FromMilliseconds(10));
        Assert.True(await waiting);

        for (var i = 0; i < 1_000; i++)
        {
            _ = Attempt($"further {i}");
        }

        Assert.Equal(isShort ? null : true, await Attempt(password));

        Task<bool?> Attempt(string guess) => OutcomeAsync(verifier.VerifyAsync("alice", alice, guess, Here));
    }

    /// <summary>An attempt that shares a check takes no place of its own, and is answered with the other one.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Attempts_for_different_names_never_share_a_check(bool exists)
    {
        const string Other = "alice\0x";
        using var verifier = SlowVerifier();
        var alice = User("alice", "secret");
        Assert.True(await verifier.VerifyAsync("alice", alice, "secret", Here));

        Assert.False(Attempt("alice", "x\0y").IsCompleted);
        Assert.False(Attempt(Other, "y").IsCompleted);
        for (var i = 1; i < 16; i++)
        {
            Assert.False(Attempt(Other, $"wrong {i}").IsCompleted);
        }

        var refused = Attempt(Other, "one more");
        Assert.True(refused.IsCompleted);
        Assert.Null(await refused);

        Task<bool?> Attempt(string name, string guess) =>
            OutcomeAsync(verifier.VerifyAsync(name, exists && name == "alice" ? alice : null, guess, Here));
    }

    /// <summary>A closed connection keeps its place among the connections until its calls have ended.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_guess_ends_with_its_client_and_still_counts(bool exists)
    {
        const string Guesser = "10.0.0.1";
        using var verifier = SlowVerifier();
        using var leaving = new CancellationTokenSource();
        var alice = User("alice", "secret");
        Assert.True(await verifier.VerifyAsync("alice", alice, "secret", Here));

        // Two attempts share a check, 15 more have their own, and the last one waits in line behind a refused one.
        List<Task<bool?>> waiting = [Attempt("wrong 0"), .. Enumerable.Range(0, 16).Select(i => Attempt($"wrong {i}"))];
        Assert.Null(await Attempt("refused"));
        waiting.Add(Attempt("in line"));
        await leaving.CancelAsync();
        foreach (var guess in waiting)
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => guess);
        }

        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(await OutcomeAsync(verifier.VerifyAsync("alice", exists ? alice : null, "secret", Guesser)));

        Task<bool?> Attempt(string guess) =>
            OutcomeAsync(verifier.VerifyAsync("alice", exists ? alice : null, guess, Guesser, leaving.Token));
    }

    [Theory]
    [InlineData(70)]
    [InlineData(71)]
    [InlineData(72)]
    public void The_used_part_of_a_password_has_its_hash(int letters)
    {
        var password = new string('a', letters) + "\U0001F600 and more";
        var hash = PasswordHashes.Hash(password, PasswordHashes.CostMin);
        Assert.True(PasswordHashes.Verify(PasswordHashes.UsedPart(password), hash));
    }

    /// <summary>Such a refusal tells that the guess is no remembered password. So it must be as slow.</summary>
    [Fact]
    public async Task A_guess_that_finds_no_turn_counts_like_a_wrong_password()
    {
        var delay = new WrongPasswordDelay();
        for (var i = 0; i < 16; i++)
        {
            var guess = await delay.RunAsync(Here, "alice", TimeSpan.FromHours(1), static () =>
                new(Task.FromResult(false), Turn: Task.FromResult(false))
            );
            Assert.False(guess.WaitAsync(CancellationToken.None).IsCompleted);
        }

        Assert.True(delay.IsFull(Here, "alice"));
    }

    /// <summary>The time of each check would show the user whether the other waiting names exist.</summary>
    [Theory]
    [InlineData("secret")]
    [InlineData("a\0b")]
    [InlineData("sécret")]
    public async Task Other_spellings_of_a_correct_password_get_no_further_check(string password)
    {
        using var verifier = SlowVerifier();
        var alice = User("alice", password);
        var repeated = string.Concat(Enumerable.Repeat(password + '\0', 20));

        foreach (var spelling in (string[])[$"{password}\0{password}", password, repeated + "1", repeated + "2"])
        {
            Assert.True(await verifier.VerifyAsync("alice", alice, spelling, Here));
        }

        Assert.Equal(1, verifier.Computed);
    }

    [Fact]
    public void Two_passwords_have_the_same_shortest_spelling_only_if_bcrypt_cannot_distinguish_them()
    {
        var most = new string('x', PasswordHashes.PasswordBytesMax - 1);
        string[] endings = ["", "\0", "\0y", "x", "xy", "é", "è", "y"];
        string[] passwords = ["", "\0", "a", "a\0", "a\0a", "a\0b", "aa", .. endings.Select(one => most + one)];
        foreach (var one in passwords)
        {
            var hash = PasswordHashes.Hash(one, PasswordHashes.CostMin);
            Assert.Equal(
                passwords.Where(other => PasswordHashes.Verify(other, hash)),
                passwords.Where(other => PasswordHashes.Shortest(other).SequenceEqual(PasswordHashes.Shortest(one)))
            );
        }
    }

    /// <summary>Invented names can take all turns of an address, and the user may be behind the same proxy.</summary>
    [Fact]
    public async Task A_correct_password_that_finds_no_turn_is_accepted_as_soon_as_it_is_checked()
    {
        var check = new TaskCompletionSource<bool>();
        var verdict = await new WrongPasswordDelay().RunAsync(Here, "alice", TimeSpan.FromHours(1), () =>
            new(check.Task, Turn: Task.FromResult(false))
        );
        var answer = verdict.WaitAsync(CancellationToken.None);
        Assert.False(answer.IsCompleted);

        check.SetResult(true);

        Assert.True(await answer);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_a_correct_password_is_answered_before_its_turn(bool isCorrect)
    {
        var turn = new TaskCompletionSource<bool>();
        var verdict = new WrongPasswordDelay().RunAsync(Here, "alice", TimeSpan.Zero, () =>
            new(Task.FromResult(isCorrect), turn.Task)
        );

        Assert.Equal(isCorrect, verdict.IsCompleted);
        turn.SetResult(true);
        Assert.Equal(isCorrect, (await verdict).IsGood);
    }

    /// <summary>Its answers to wrong passwords wait longer than a test runs.</summary>
    private PasswordVerifier SlowVerifier() => new(PasswordHashes.CostMin, _time, TimeSpan.FromHours(1));

    /// <summary>Null if the password was refused without a check.</summary>
    private static async Task<bool?> OutcomeAsync(ValueTask<bool> check)
    {
        try
        {
            return await check;
        }
        catch (TooManySignInsException)
        {
            return null;
        }
    }

    private AuthUser User(string name, string password)
    {
        _store.Ok(new AddUser(name, PasswordHashes.Hash(password, PasswordHashes.CostMin), HasNoPassword: false));
        return _store.Auth.User(name)!;
    }
}
