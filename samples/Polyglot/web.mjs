import { Client } from "concord-client";
import { z } from "zod";

const Settings = z.object({ theme: z.enum(["light", "dark"]) });
const show = ({ theme }) => console.log(`The theme is ${theme}`);

// The demonstration runs on one machine, so each service acts as a host of its own.
const client = new Client({ host: "node" });
const settings = await client.subscribe("shop/prod", { validate: Settings.parse, onChange: show });
show(settings.value);
