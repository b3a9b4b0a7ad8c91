// A service that reads Redis with node-redis. New settings are published when it says "ready".
const { createClient, createClientPool, BasicClientSideCache } = require('redis');
const url = `redis://127.0.0.1:${process.argv[2]}`;

(async () => {
  const client = await createClient({ url }).connect();
  const settings = await client.hGetAll('orders/prod');
  console.log('settings', ...Object.entries(settings).map(([key, value]) => `${key}=${value}`).sort());

  const pool = await createClientPool({ url }, { maximum: 4 }).connect();
  const answers = await Promise.all(Array.from({ length: 200 }, () => pool.hGet('orders/prod', 'Greeting')));
  console.log('pool', answers.length, ...new Set(answers));

  await client.configSet('notify-keyspace-events', 'KEA');
  const channels = await client.duplicate().connect();
  let done;
  const told = new Promise(resolve => (done = resolve));
  await channels.pSubscribe('__keyspace@0__:orders*', (event, channel) => done([channel, event]));

  const copies = new BasicClientSideCache({ ttl: 0, maxEntries: 0 });
  const cached = await createClient({ url, RESP: 3, clientSideCache: copies }).connect();
  const first = await cached.hGetAll('orders/prod');
  await cached.hGetAll('orders/prod');
  console.log('copy', first.Greeting, copies.stats().hitCount === 1 ? 'kept' : 'lost');
  console.log('ready');

  console.log('told', ...(await told));
  let now;
  while ((now = await cached.hGetAll('orders/prod')).Greeting === 'hello') await new Promise(next => setTimeout(next, 5));
  console.log('now', now.Greeting);
  process.exit();
})();
