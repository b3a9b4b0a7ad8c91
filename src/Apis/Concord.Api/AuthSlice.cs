using Concord.AccessControl;
using Concord.AccessControl.Logins;
using Concord.AccessControl.Machines;
using Concord.Admission;
using Concord.Settings;
using Concord.Store;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Concord.Api;

/// <summary>
/// Registers the services for users, roles and tokens. Needs the options and the replica to be registered.
/// </summary>
public static class AuthSlice
{
    public static IServiceCollection AddAuth(this IServiceCollection services, ServerOptions options)
    {
        services.TryAddSingleton(TimeProvider.System);
        services.AddSingleton(provider => new PasswordVerifier(
            options.BcryptCost,
            provider.GetRequiredService<TimeProvider>()
        ));
        services.AddSingleton(provider =>
            Issuer(
                provider.GetRequiredService<AdmissionControl>(),
                options,
                provider.GetRequiredService<IStore>(),
                provider.GetRequiredService<TimeProvider>()
            )
        );
        services.AddSingleton(provider => new CallerAuthenticator(
            provider.GetRequiredService<IStore>(),
            provider.GetRequiredService<TokenIssuer>(),
            provider.GetRequiredService<PasswordVerifier>(),
            provider.GetRequiredService<ConsoleSessions>(),
            provider.GetRequiredService<SignInAudit>(),
            provider.GetRequiredService<MachineTokens>(),
            provider.GetRequiredService<LoginSessions>(),
            options.ClientTls.ClientCertAuth
        ));
        services.AddSingleton<SignInAudit>();
        services.AddSingleton<AuthRoom>();
        services.AddSingleton<TokenKeyRotation>();
        services.AddSingleton<ConsoleSessions>();
        services.AddSingleton<LoginSessions>();
        services.AddSingleton<LoginRequests>();
        services.AddSingleton<OpenCalls>();
        services.AddHostedService(static provider => provider.GetRequiredService<OpenCalls>());
        services.AddSingleton<AuthWriter>();
        services.AddSingleton<OwnPassword>();
        services.AddSingleton<MachineDirectory>();
        services.AddSingleton<MachineTokens>();
        services.AddSingleton<MachineAdministration>();
        services.AddHostedService<MachineKeeper>();
        services.AddSingleton<NewMember>();
        services.AddSingleton<AuthGate>();
        return services;
    }

    private static TokenIssuer Issuer(
        AdmissionControl admission,
        ServerOptions options,
        IStore store,
        TimeProvider time
    )
    {
        var option = AuthTokenOption.Parse(options.AuthToken);
        return option.IsSimple
            ? new SignedTokens(store.Status.ClusterId, options.AuthTokenTtl, time)
            : new JwtTokens(option, time, admission.Scheduler(WorkClass.ShortWork));
    }
}
