// A service that uses eureka-js-client, at the port in the argument. It prints three versions of its own service.
const { Eureka } = require('eureka-js-client');
const { once } = require('node:events');
const { promisify } = require('node:util');

const client = new Eureka({
  shouldUseDelta: true,
  logger: { debug() {}, info() {}, warn: console.error, error: console.error },
  instance: {
    app: 'a-js',
    instanceId: 'own',
    hostName: '127.0.0.1',
    ipAddr: '127.0.0.1',
    port: { $: 8080, '@enabled': true },
    vipAddress: 'a-js',
    dataCenterInfo: { '@class': 'com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo', name: 'MyOwn' },
  },
  eureka: {
    serviceUrls: { default: [`http://alice:alice@127.0.0.1:${process.argv[2]}/eureka/apps/`] },
    fetchMetadata: false,
    heartbeatInterval: 200,
    registryFetchInterval: 200,
  },
});

async function main() {
  await promisify(client.start).call(client);
  for (let last = '', versions = 0; versions < 3; ) {
    await once(client, 'heartbeat');
    const ids = client.getInstancesByVipAddress('a-js').map((one) => one.instanceId).sort().join(' ');
    if (ids !== last) {
      console.log((last = ids));
      versions++;
    }
  }
  await promisify(client.stop).call(client);
}

main().then(() => process.exit());
