// Keeps a session alive while its event loop is blocked, until the file that it is given exists.

import { existsSync } from "node:fs";
import process from "node:process";
import { Cluster } from "#internal/net/cluster.js";
import { HeartbeatThread } from "#internal/worker/heartbeat-thread.js";
import { block } from "../support.js";

// The thread must work for a second worker too.
HeartbeatThread.take(console).release();
const thread = HeartbeatThread.take(console);
const keptAlive = setInterval(() => {}, 1000);
void thread.ready.then(() => {
  thread.keep(new Cluster({}, console), "session", 1000);
  while (!existsSync(process.argv[2] as string)) block(10);
  thread.onAnswer = (session) => {
    console.log(`answered for ${session}`);
    thread.release();
    clearInterval(keptAlive);
  };
});
