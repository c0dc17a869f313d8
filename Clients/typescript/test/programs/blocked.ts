// Keeps a session alive while its event loop is blocked, until the file that it is given exists.

import { existsSync } from "node:fs";
import process from "node:process";
import { Cluster } from "#internal/net/cluster.js";
import { Pulse } from "#internal/worker/pulse.js";
import { block } from "../support.js";

const pulse = new Pulse(new Cluster({}, console), console);
void pulse.ready.then(() => {
  pulse.keep("session", 1000);
  while (!existsSync(process.argv[2] as string)) block(10);
  pulse.onAnswer = (session) => {
    pulse.onAnswer = () => {};
    console.log(`answered for ${session}`);
    void pulse.close();
  };
});
