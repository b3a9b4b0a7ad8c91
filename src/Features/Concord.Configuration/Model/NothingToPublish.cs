using Concord.Documents.Model;

namespace Concord.Configuration.Model;

public static class NothingToPublish
{
    public static ConfigException Error(string message, string remedy) =>
        new(new ConfigError(ConfigErrorCode.NothingToPublish, message, "targets", remedy));
}
