using System.CommandLine;

namespace Concord.Cli;

/// <summary>A command that can work with a hash, a prefix or a node in another store.</summary>
internal interface IStoreCommand
{
    /// <summary>True if the command line names a store, but has no <c>--store-key</c>.</summary>
    bool LacksStoreKey(ParseResult parsed);
}
