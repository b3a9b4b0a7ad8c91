// Usage: node subscribers.mjs SCOPE COUNT. It prints the setting "round" whenever all subscribers have got it.
import { Client } from "concord-client";

const [scope, count] = [process.argv[2], Number(process.argv[3])];
const client = new Client();
let calls = 0;

function onChange({ round }) {
  if (++calls % count === 0) console.log(String(round));
}

for (let i = 0; i < count; i++) await client.subscribe(scope, { validate: (settings) => settings, onChange });
console.log("ready");
