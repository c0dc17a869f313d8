import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { promisify } from "node:util";

/** Writes `ca.pem` into the folder, and returns what a server on loopback needs. */
export async function makeCertificates(folder: string): Promise<{ cert: Buffer; key: Buffer }> {
  const node = { id: 1, host: "127.0.0.1", peer_port: 1, client_port: 2, http_port: 3 };
  writeFileSync(join(folder, "cluster.json"), JSON.stringify({ cluster: "test", nodes: [node] }));
  for (const words of [["ca"], ["node", "--config", "cluster.json"]]) {
    await promisify(execFile)(process.env.JOBBOARD as string, ["certs", ...words, "--dir", "."], { cwd: folder, env: {} });
  }
  return { cert: readFileSync(join(folder, "node-1.pem")), key: readFileSync(join(folder, "node-1.key")) };
}
