// A service that reads Redis with ioredis. New settings are published when it says "ready".
const Redis = require('ioredis');
const place = { port: +process.argv[2], host: '127.0.0.1' };

(async () => {
  const client = new Redis(place);
  const settings = await client.hgetall('orders/prod');
  console.log('settings', ...Object.entries(settings).map(([key, value]) => `${key}=${value}`).sort());

  const shared = new Redis({ ...place, enableAutoPipelining: true });
  const answers = await Promise.all(Array.from({ length: 200 }, () => shared.hget('orders/prod', 'Greeting')));
  console.log('pool', answers.length, ...new Set(answers));

  await client.config('SET', 'notify-keyspace-events', 'KEA');
  const channels = new Redis(place);
  const told = new Promise(done => channels.on('pmessage', (_, channel, event) => done([channel, event])));
  await channels.psubscribe('__keyspace@0__:orders*');

  // Cached copies in memory. A second connection, with version 2 of the protocol, learns which of them are outdated.
  const copies = new Map();
  const listening = new Redis({ ...place, protocol: 2 });
  const number = await listening.client('ID');
  const forgotten = new Promise(done => listening.on('message', () => { copies.clear(); done(); }));
  await listening.subscribe('__redis__:invalidate');
  await client.client('TRACKING', 'ON', 'REDIRECT', number);
  const read = async key => {
    if (!copies.has(key)) copies.set(key, await client.hgetall(key));
    return copies.get(key);
  };
  console.log('copy', (await read('orders/prod')).Greeting, (await read('orders/prod')) === (await read('orders/prod')) ? 'kept' : 'lost');
  console.log('ready');

  console.log('told', ...(await told));
  await forgotten;
  console.log('now', (await read('orders/prod')).Greeting);
  process.exit();
})();
