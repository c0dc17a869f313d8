// Makes a call and sends a heartbeat while Node's only pool thread waits at the named pipe that it is given.

import { closeSync, open, openSync } from "node:fs";
import process from "node:process";
import { Cluster } from "#internal/net/cluster.js";
import { HeartbeatThread } from "#internal/worker/heartbeat-thread.js";

const pipe = process.argv[2] as string;
const [cluster, thread] = [new Cluster({ timeout: "2m" }, console), HeartbeatThread.take(console)];
await thread.ready;
await cluster.send({ method: "GET", path: "/before" });
open(pipe, "r", () => {});
await cluster.send({ method: "GET", path: "/during" });
thread.keep(cluster, "session", 4000);
thread.onAnswer = (session) => {
  console.log(`answered for ${session}`);
  thread.release();
  closeSync(openSync(pipe, "w"));
};
