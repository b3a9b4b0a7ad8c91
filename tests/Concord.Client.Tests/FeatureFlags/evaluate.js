// Prints what each user gets over OFREP, and from Microsoft's library with the published document.
const { OpenFeature } = require('@openfeature/server-sdk');
const { OFREPProvider } = require('@openfeature/ofrep-provider');
const { FeatureManager, ConfigurationObjectFeatureFlagProvider } = require('@microsoft/feature-management');

async function main(baseUrl, users) {
  const headers = [['Authorization', `Basic ${btoa('root:root')}`]];
  await OpenFeature.setProviderAndWait(new OFREPProvider({ baseUrl, headers }));
  const client = OpenFeature.getClient();
  const flags = await (await fetch(`${baseUrl}/effective?name=flags&format=json`, { headers })).json();
  const manager = new FeatureManager(
    new ConfigurationObjectFeatureFlagProvider({ feature_management: { feature_flags: Object.values(flags) } }),
  );

  const results = { ofrep: [], microsoft: [] };
  for (const { UserId: userId, Groups: groups } of JSON.parse(users)) {
    const remote = { targetingKey: userId, groups };
    const isOn = await client.getBooleanValue('NewCheckout', true, remote);
    results.ofrep.push(`${isOn} ${await client.getNumberValue('page-size', -1, remote)}`);

    const variant = await manager.getVariant('page-size', { userId, groups });
    results.microsoft.push(`${await manager.isEnabled('NewCheckout', { userId, groups })} ${variant.configuration}`);
  }
  console.log(JSON.stringify(results));
}

main(...process.argv.slice(2));
