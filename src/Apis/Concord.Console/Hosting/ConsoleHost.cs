using Concord.WebConsole.Identity;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.XmlEncryption;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Concord.WebConsole.Hosting;

/// <summary>
/// What all pages share. The first request to a page creates it, so a server whose console nobody opens does not load
/// any of this.
/// </summary>
internal sealed class ConsoleHost(IConsoleServer server, ILoggerFactory logging)
{
    private readonly ServiceProvider _services = Services(server, logging);

    public IConsoleServer Server => server;

    public ConsoleLog Log { get; } = new(logging.CreateLogger("Concord.Console"));

    public IAntiforgery Antiforgery => field ??= _services.GetRequiredService<IAntiforgery>();

    /// <summary>Null if people can only sign in with a name and a password.</summary>
    public IdentityProvider? Provider => _services.GetService<IdentityProvider>();

    /// <summary>
    /// Makes the whole page before anything is sent. So a fault gives an error page, not half a page.
    /// </summary>
    public async Task RenderAsync<TComponent>(IDictionary<string, object?> parameters, TextWriter output)
        where TComponent : IComponent
    {
        await using var renderer = new HtmlRenderer(_services, logging);
        await renderer.Dispatcher.InvokeAsync(async () =>
        {
            (await renderer.RenderComponentAsync<TComponent>(ParameterView.FromDictionary(parameters))).WriteHtmlTo(
                output
            );
            await output.FlushAsync();
        });
    }

    private static ServiceProvider Services(IConsoleServer server, ILoggerFactory logging)
    {
        var services = new ServiceCollection();
        services.AddSingleton(logging);
        services.AddSingleton(typeof(ILogger<>), typeof(Logger<>));
        services.AddDataProtection().SetApplicationName("concord");
        services.Configure<KeyManagementOptions>(keys =>
            (keys.XmlRepository, keys.XmlEncryptor) = (server.KeyRing, new NullXmlEncryptor())
        );
        services.AddAntiforgery(forms =>
        {
            forms.FormFieldName = Visit.TokenField;
            forms.Cookie.Name = $"concord-form-{server.ClusterId}";
            forms.Cookie.SameSite = SameSiteMode.Strict;
            forms.Cookie.SecurePolicy = CookieSecurePolicy.SameAsRequest;
            forms.Cookie.Path = "/";

            // The content security policy of all pages forbids frames already.
            forms.SuppressXFrameOptionsHeader = true;
        });
        if (server.Provider is { } provider)
        {
            IdentityProvider.AddTo(services, provider);
        }

        return services.BuildServiceProvider();
    }
}
