const [endpoint, pass] = process.argv.slice(2);
require("cloud-config-client")
  .load({ endpoint, name: "orders", profiles: ["prod", "mysql"], auth: { user: "any", pass } })
  .then((config) => console.log(JSON.stringify(config.toObject())));
