// Keeps a session alive while its event loop is blocked, until the file that it is given exists.

import { existsSync } from "node:fs";
import process from "node:process";
import { Cluster } from "#internal/net/cluster.js";
import { Pulse } from "#internal/worker/pulse.js";
import { block } from "../support.js";

// The thread must work for a second worker too.
Pulse.take(console).giveBack();
const pulse = Pulse.take(console);
const keptAlive = setInterval(() => {}, 1000);
void pulse.ready.then(() => {
  pulse.keep(new Cluster({}, console), "session", 1000);
  while (!existsSync(process.argv[2] as string)) block(10);
  pulse.onAnswer = (session) => {
    console.log(`answered for ${session}`);
    pulse.giveBack();
    clearInterval(keptAlive);
  };
});
