const members = process.argv.slice(2).map((port) => ({ host: "127.0.0.1", port }));
require("node:http").globalAgent.keepAlive = false;
const address = require("../balancer")(members).listen(0, "127.0.0.1", async () => {
  const host = `http://alice:alice@127.0.0.1:${address.address().port}/env/prod`;
  const settings = require("ctrip-apollo")({ host, appId: "orders" }).namespace();
  settings.on("change", (change) => console.log(change.newValue));

  // The client ignores the answer to its first poll, so it follows changes only from its third request on.
  let requests = 0;
  const following = new Promise((resolve) => address.on("connection", () => ++requests === 3 && resolve()));
  await Promise.all([settings.ready(), following]);
  console.log(settings.get("a.b"));
});
