using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.SharedInterfaces;
using Amazon.S3;
using Amazon.S3.Model;
using Amazon.SecurityToken;

namespace Concord.Backups;

/// <summary>
/// Amazon's client, adjusted for other stores. R2 and OSS refuse a body that is signed in chunks, and the SDK's
/// transfer utility can only turn that off together with the signature.
/// </summary>
internal sealed class S3Client : AmazonS3Client
{
    private bool _isAmazon;

    private S3Client(AmazonS3Config config)
        : base(config) { }

    public static S3Client For(S3Address address, TimeSpan timeout)
    {
        var config = At<AmazonS3Config>(address.Endpoint, address.Region);
        config.Timeout = timeout;
        config.ForcePathStyle = address.UsesPathStyle;
        config.DefaultAWSCredentials = address switch
        {
            { Keys: (var id, var secret, null) } => new BasicAWSCredentials(id, secret),
            { Keys: var (id, secret, session) } => new SessionAWSCredentials(id, secret, session),
            { WebIdentity: var (file, role, session, sts) } => new WebIdentity(
                file,
                role,
                session,
                sts,
                address.Region
            ),
            _ => null,
        };
        if (address.Endpoint is not null)
        {
            // Other stores often refuse Amazon's trailing checksums.
            config.RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED;
            config.ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED;
        }

        return new(config) { _isAmazon = address.Endpoint is null };
    }

    public override Task<PutObjectResponse> PutObjectAsync(
        PutObjectRequest request,
        CancellationToken cancellationToken = default
    )
    {
        request.UseChunkEncoding &= _isAmazon;
        return base.PutObjectAsync(request, cancellationToken);
    }

    public override Task<UploadPartResponse> UploadPartAsync(
        UploadPartRequest request,
        CancellationToken cancellationToken = default
    )
    {
        request.UseChunkEncoding &= _isAmazon;
        return base.UploadPartAsync(request, cancellationToken);
    }

    private static T At<T>(Uri? endpoint, string region)
        where T : ClientConfig, new() =>
        endpoint is null
            ? new() { MaxErrorRetry = 2, RegionEndpoint = RegionEndpoint.GetBySystemName(region) }
            : new()
            {
                MaxErrorRetry = 2,
                ServiceURL = endpoint.AbsoluteUri,
                AuthenticationRegion = region,
            };

    /// <summary>The SDK would find its client for STS by reflection, which fails in a trimmed program.</summary>
    private sealed class WebIdentity(string file, string role, string? session, Uri? endpoint, string region)
        : AssumeRoleWithWebIdentityCredentials(file, role, session)
    {
        protected override ICoreAmazonSTS CreateClient() =>
            new AmazonSecurityTokenServiceClient(
                new AnonymousAWSCredentials(),
                At<AmazonSecurityTokenServiceConfig>(endpoint, region)
            );
    }
}
