const net = require("node:net");

// A TCP server that passes each connection to the next of its targets.
module.exports = (targets) => {
  let next = 0;
  return net.createServer((client) => {
    const server = net.connect(targets[next++ % targets.length]);
    client.on("error", () => server.destroy()).pipe(server);
    server.on("error", () => client.destroy()).pipe(client);
  });
};
