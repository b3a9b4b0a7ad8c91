using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.AccessControl;

/// <summary>Lets users change their password. It needs the current one, so a stolen session is not enough.</summary>
public sealed class OwnPassword(IStore store, PasswordVerifier passwords, AuthWriter writer, SignInAudit signIns)
{
    /// <exception cref="IdentityException">A password is not accepted, or the caller has none.</exception>
    public async Task ChangeAsync(RequestContext request, string current, string chosen)
    {
        var state = (await store.ReadAsync(request.Cancellation)).Auth;
        if (state.User(request.Caller?.User ?? "") is not { HasNoPassword: false } user)
        {
            throw IdentityException.Invalid("", "The caller has no password.", "Sign in with a name and a password.");
        }

        if (chosen.Length == 0 || PasswordHashes.IsTooLong(chosen))
        {
            throw IdentityException.Invalid(
                "new_password",
                $"A password has 1 to {PasswordHashes.PasswordBytesMax} bytes.",
                "Choose another one."
            );
        }

        try
        {
            if (!await passwords.VerifyAsync(user.Name, user, current, request.Address, request.Cancellation))
            {
                signIns.Failed(user.Name, request.Address, "password");
                throw IdentityException.Invalid("current_password", "The current password is wrong.", "Type it again.");
            }

            var change = new ChangePassword(user.Name, await passwords.HashAsync(chosen, request.Address));
            await writer.CommitAsync(request.Caller, [change], AuthAudit.Of(change).By(request), request.Cancellation);
        }
        catch (TooManySignInsException error)
        {
            throw StoreException.Overloaded(error.Message);
        }
    }
}
