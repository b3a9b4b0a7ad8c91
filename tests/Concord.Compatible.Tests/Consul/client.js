// A service that uses npm's consul, with the arguments PORT TOKEN.
const Consul = require('consul');
const { once } = require('node:events');

async function main(port, token) {
  const consul = new Consul({ host: '127.0.0.1', port, defaults: { token } });
  const passing = async () => (await consul.health.service({ service: 'npm', passing: true })).map((one) => one.Service.ID);
  await consul.agent.service.register({ name: 'npm', id: 'npm/1', port: 8080, check: { ttl: '10m' } });
  await consul.agent.check.pass('service:npm/1');
  console.log('registered', await passing());
  await consul.agent.service.deregister('npm/1');
  console.log('deregistered', await passing());

  const watch = consul.watch({ method: consul.kv.get, options: { key: 'config/npm,prod/limit' } });
  for (let i = 0; i < 2; i++) {
    console.log('limit', (await once(watch, 'change'))[0].Value);
  }
  watch.end();
}

main(...process.argv.slice(2)).then(() => process.exit());
