using Concord.Documents.Model;

namespace Concord.Tests.Configs;

internal static class ConfigErrors
{
    /// <summary>Returns the error of a refused call, and checks that it has a field and a remedy.</summary>
    public static async Task<ConfigError> Of(Func<Task> call, ConfigErrorCode code, string field)
    {
        var error = (await Assert.ThrowsAsync<ConfigException>(call)).Error;
        Assert.Equal((code, field), (error.Code, error.Field));
        Assert.NotEmpty(error.Remedy);
        return error;
    }

    public static ConfigError Of(Action call, ConfigErrorCode code, string field)
    {
        var error = Assert.Throws<ConfigException>(call).Error;
        Assert.Equal((code, field), (error.Code, error.Field));
        Assert.NotEmpty(error.Remedy);
        return error;
    }
}
