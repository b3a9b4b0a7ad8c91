// The client connects a socket to a public address to learn its own. So it runs in a network namespace that has only
// loopback, and reaches the members through Unix sockets.
const { spawn } = require("node:child_process");
const { once } = require("node:events");
const { Worker, isMainThread } = require("node:worker_threads");
const balancer = require("../balancer");
const [home, ...ports] = process.argv.slice(2);

function outside() {
  // Logins go to the first two members. Streams go to the third until it stops, and then to the others.
  const members = ports.map((port) => ({ host: "127.0.0.1", port }));
  const streams = [members[2]];
  balancer(members.slice(0, 2)).listen(`${home}/8848`);
  balancer(streams)
    .on("connection", (client) => client.on("close", () => streams.splice(0, 2, ...members.slice(0, 2))))
    .listen(`${home}/9848`);
  const setup = 'ip link set lo up && ip route add default dev lo src 127.0.0.1 && exec "$@"';
  spawn("unshare", ["--net", "sh", "-c", setup, "sh", process.execPath, __filename, home], {
    stdio: "inherit",
    cwd: home,
    env: { ...process.env, HOME: home },
  }).on("exit", (code) => process.exit(code));
}

async function inside() {
  for (const port of [8848, 9848]) {
    await once(balancer([`${home}/${port}`]).listen(port, "127.0.0.1"), "listening");
  }

  // A native call that blocks its thread must not stop the bridges.
  new Worker(__filename);
}

async function client() {
  const nacos = require("nacos-sdk-rust-binding-node");
  const options = { serverAddr: "127.0.0.1:8848", namespace: "prod", username: "alice", password: "alice" };
  const [configs, naming] = (globalThis.clients = [
    new nacos.NacosConfigClient(options),
    new nacos.NacosNamingClient(options),
  ]);
  const group = "DEFAULT_GROUP";
  const state = { content: await configs.getConfig("orders.yaml", group), hosts: [] };
  const show = (change) => {
    const { content, hosts } = Object.assign(state, change);
    console.log(`${content.trim()} at ${hosts.filter((one) => one.healthy).map((one) => one.port)}`);
  };
  await configs.addListener("orders.yaml", group, (_, { content }) => show({ content }));
  await naming.subscribe("orders", group, null, (_, hosts) => show({ hosts }));
  await naming.registerInstance("orders", group, { ip: "127.0.0.1", port: 81 });
  setInterval(show, 10_000);
}

(!isMainThread ? client : ports.length > 0 ? outside : inside)();
