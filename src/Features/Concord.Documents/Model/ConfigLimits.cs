using Concord.Admission;

namespace Concord.Documents.Model;

/// <summary>The limits of the configuration centre. Each comment gives the reason for the number.</summary>
public static class ConfigLimits
{
    /// <summary>
    /// The size of one document, in UTF-8. The number and its reason are defined elsewhere, because the command line
    /// uses the number too.
    /// </summary>
    public const int DocumentBytes = Concord.Shared.Text.DocumentBytes.TextMax;

    /// <summary>The JSON body of a REST request. It has room for the values of a whole document.</summary>
    public const int BodyBytes = 1024 * 1024;

    /// <summary>The size of a whole view in one message. gRPC clients take messages up to 4 MiB by default.</summary>
    public const int ViewBytes = 3 * 1024 * 1024;

    /// <summary>
    /// A person cannot keep track of so many keys. The limit also keeps parsing below some tens of milliseconds.
    /// </summary>
    public const int KeysPerDocument = 10_000;

    /// <summary>
    /// Groups and values of one document. Each takes about 300 bytes when it is read. A name such as <c>a:b:c</c> makes
    /// one for each part. Without this limit, a small text with many ':' would fill the memory. Nobody writes three
    /// groups for each value.
    /// </summary>
    public const int NodesPerDocument = 4 * KeysPerDocument;

    public const int KeysPerView = 20_000;

    /// <summary>
    /// Keys of a view while its layers are merged. A view above <see cref="KeysPerView"/> is served with a problem. But
    /// hundreds of layers can each bring keys of their own, and such a view would fill the memory.
    /// </summary>
    public const int MergedKeys = 2 * KeysPerView;

    /// <summary>
    /// Memory for a view that is beyond the fixed limits because of releases that were stored without them. The
    /// estimate for a view is about what their servers needed, so those could not serve a larger one either.
    /// </summary>
    public static readonly long MergedBytes = ProcessLimits.MemoryBytes;

    /// <summary>Deeper nesting than this is a mistake or an attack on a recursive reader.</summary>
    public const int NestingDepth = 32;

    /// <summary>
    /// Nodes of a YAML document after its aliases are expanded. It stops aliases of aliases, which grow exponentially.
    /// </summary>
    public const int ExpandedNodes = 4 * KeysPerDocument;

    /// <summary>
    /// Characters of all values of one document. Aliases of YAML can repeat a long text thousands of times, and each
    /// answer about the document repeats it just as often. Without aliases, no document has more than its own text.
    /// </summary>
    public const int ExpandedCharacters = 2 * DocumentBytes;

    public const int KeyCharacters = 512;

    /// <summary>
    /// Keys, values and groups in the text of a YAML document. They are counted while the text is read, before the tree
    /// is made. A document within the other limits has at most two for each node.
    /// </summary>
    public const int YamlItems = 3 * NodesPerDocument;

    /// <summary>The parser copies the prefix of a <c>%TAG</c> line for each value with that tag.</summary>
    public const int TagPrefixCharacters = 256;

    /// <summary>
    /// Parts of the syntax tree of a TOML document, with about 100 bytes each. A line such as <c>a.b.c = 1</c> has 18,
    /// and a line with a comment has two.
    /// </summary>
    public const int TomlParts = 40 * KeysPerDocument;

    /// <summary>
    /// Characters of the full keys of all groups and values of a document that is merged. Each key repeats the names of
    /// its groups, and a merge lists the keys of three documents several times. Large usual documents have a million.
    /// </summary>
    public const int MergedKeyCharacters = 4 * 1024 * 1024;

    /// <summary>The length of a DNS label: names end up in addresses, file names and metrics.</summary>
    public const int ApplicationCharacters = 63;

    public const int EnvironmentCharacters = 63;

    /// <summary>Names of configurations often are file names.</summary>
    public const int NameCharacters = 128;

    public const int LabelCharacters = 63;

    /// <summary>Labels of an instance or of a selector.</summary>
    public const int Labels = 16;

    /// <summary>Overlays of one configuration. A publish checks one more view for each.</summary>
    public const int OverlaysPerConfiguration = 64;

    /// <summary>Names that one view may stack.</summary>
    public const int NamesPerView = 16;

    public const int ImportsPerApplication = 32;

    /// <summary>Targets of one request, and drafts of one release. A transaction has three writes for each.</summary>
    public const int TargetsPerRelease = 10_000;

    /// <summary>
    /// Groups and values of the drafts that stay parsed while a release is checked. They take some 60 MB.
    /// </summary>
    public const int NodesPerRelease = 5 * NodesPerDocument;

    /// <summary>
    /// Characters in a list of differences. An environment may have any number of drafts, and the answer is made as a
    /// whole. A character takes up to eight bytes until it is sent, so the limit is lower where memory is small.
    /// </summary>
    public static readonly long DifferenceCharacters = Math.Min(32 * 1024 * 1024, ProcessLimits.MemoryBytes / 32);

    /// <summary>Characters of the documents that one call keeps at once. They take 16 MB.</summary>
    public const int HeldCharacters = 8 * 1024 * 1024;

    /// <summary>
    /// Values of lower layers in one explanation. A view may have hundreds of layers that all set the same keys, and
    /// each value takes some 300 bytes in the answer.
    /// </summary>
    public const int HiddenValues = 3 * KeysPerView;

    /// <summary>
    /// Memory of the heads of one environment. A head with labels takes many times the size of its key. With 1 GiB,
    /// this is enough for 150,000 usual configurations. Only a release that adds a head is refused: what is stored
    /// is always read.
    /// </summary>
    public static readonly long HeadBytes = ProcessLimits.MemoryBytes / 16;

    /// <summary>
    /// Pairs of an application and an environment that one release may affect. Each importer sees each environment of
    /// a shared application, so a few thousand documents can make millions. Each takes some 400 bytes.
    /// </summary>
    public static readonly long ScopesPerRelease = ProcessLimits.MemoryBytes / 2048;

    /// <summary>
    /// The list of applications has all environments of each, and its pages cannot divide an application. So one with
    /// too many would make that list fail for everybody. Only a draft in a new environment is refused.
    /// </summary>
    public static readonly long EnvironmentsPerApplication = ProcessLimits.MemoryBytes / (16 << 10);

    public const int KeysPerEdit = 1_000;

    /// <summary>One value after its references are filled in.</summary>
    public const int InterpolatedCharacters = 64 * 1024;

    /// <summary>References inside the names of references; people write two or three levels.</summary>
    public const int ReferenceNesting = 32;

    /// <summary>Problems that are listed with a view. The others are only counted.</summary>
    public const int ProblemsListed = 100;

    public const int AuthorCharacters = 200;

    /// <summary>
    /// Earlier authors that a write keeps in a draft. A job with a new name for each run would add them without end.
    /// </summary>
    public const int EarlierAuthors = 100;

    public const int MessageCharacters = 4_000;

    public const int ReasonCharacters = 2_000;

    public const int ReleasesPerPage = 500;

    /// <summary>
    /// A page of the history ends when its stored records have this size. A rollback may list thousands of
    /// configurations, and an answer takes up to thirty times the size of its records.
    /// </summary>
    public const int HistoryPageBytes = 1024 * 1024;

    /// <summary>A sentence has about this many words. Each word is searched in every setting.</summary>
    public const int SearchWords = 16;

    /// <summary>Nobody reads more results. One more search word reduces them.</summary>
    public const int SearchResults = 500;

    public const int SearchResultsDefault = 100;

    /// <summary>Subscriptions on one stream. A process needs a handful.</summary>
    public const int SubscriptionsPerStream = 64;

    /// <summary>
    /// How often one publish is planned before it gives up. Publishes of one member wait for each other, so only those
    /// of other members can interfere. Each publish that interferes has itself succeeded.
    /// </summary>
    public const int PublishAttempts = 64;

    /// <summary>How often one edit is planned before it gives up, while others edit the same draft.</summary>
    public const int EditAttempts = 16;
}
