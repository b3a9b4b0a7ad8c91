namespace Concord.Configuration.Model;

/// <summary>An application in an environment. The layers of a view come from such scopes.</summary>
public readonly record struct Scope(string Application, string Environment);
