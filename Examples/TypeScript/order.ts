import { randomUUID } from "node:crypto";
import process from "node:process";
import { app, order } from "./shop.js";

const id = randomUUID();
const job = await order.post({ id, items: process.argv.slice(2) }, { key: `order:${id}` });

// The manager's page would do this. It needs only the key.
await app.signalByKey(`order:${id}`, "approval", true);

const boxes = await job.result({ timeout: "2m" });
console.log(`shipped: ${boxes.join(", ")}`);
