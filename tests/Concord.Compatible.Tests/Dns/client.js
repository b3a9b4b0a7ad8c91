// Looks up a service with Node's resolver, at the port in the argument.
const { Resolver } = require('node:dns/promises');

async function main(port) {
  const dns = new Resolver();
  dns.setServers([`127.0.0.1:${port}`]);
  const targets = await dns.resolveSrv('_a-node._tcp.service.concord');
  console.log(
    targets.length,
    ...(await dns.resolve4(targets[0].name)),
    await dns.resolve6('a-node.service.concord').catch((error) => error.code),
    await dns.resolve4('absent.service.concord').catch((error) => error.code),
  );
}

main(process.argv[2]);
