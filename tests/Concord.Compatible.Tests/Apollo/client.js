const members = process.argv.slice(2).map((port) => ({ host: "127.0.0.1", port }));
require("node:http").globalAgent.keepAlive = false;
const address = require("../balancer")(members).listen(0, "127.0.0.1", async () => {
  const host = `http://alice:alice@127.0.0.1:${address.address().port}/env/prod`;
  const settings = require("ctrip-apollo")({ host, appId: "orders" }).namespace();
  settings.on("change", (change) => console.log(change.newValue));
  await settings.ready();
  console.log(settings.get("a.b"));
});
