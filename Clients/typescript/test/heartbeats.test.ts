// The heartbeat thread's text, and the options of Node that it gets. programs.test.ts has its behaviour on each runtime.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { after, before, describe, test } from "node:test";
import type { TLSSocket } from "node:tls";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { makeCertificates } from "./certificates.js";
import { listen, shut } from "./support.js";

const library = new URL("../../../../../../Clients/typescript/", import.meta.url);

/** Fills lines with the compiler's statements, which all have their semicolons. */
function packed(program: string): string {
  const lines = [""];
  for (const line of program.split("\n").map((each) => each.trim().replace(/\\|`|\$\{/g, "\\$&"))) {
    if (/^(\/\/|\/\*\*|export \{\};|$)/.test(line)) continue;
    if (`${lines.at(-1)} ${line}`.length > 130) lines.push(line);
    else lines.push(`${lines.pop()} ${line}`.trim());
  }
  return lines.join("\n");
}

test("the thread's text is what the compiler makes of its program", () => {
  const program = packed(readFileSync(new URL("dist/worker/heartbeat-program.js", library), "utf8"));
  const head = "// Generated from heartbeat-program.ts by test/heartbeats.test.ts. Don't edit.";
  const text = `${head}\n\nexport const PROGRAM_TEXT: string = \`\n${program}\n\`;\n`;
  const file = new URL("src/worker/heartbeat-text.ts", library);
  if (process.env.UPDATE_DOCS === "1") writeFileSync(file, text);
  assert.ok(readFileSync(file, "utf8") === text, "run 'UPDATE_DOCS=1 Scripts/check-typescript heartbeats'");
});

describe("the thread trusts what the process trusts, and doesn't load its hooks", () => {
  const folder = mkdtempSync(join(tmpdir(), "jobboard-heartbeats-"));
  const [hook, ca] = [join(folder, "a hook.cjs"), join(folder, "ca.pem")];
  const program = fileURLToPath(new URL("programs/blocked.js", import.meta.url));
  let tls: object;
  before(async () => {
    tls = await makeCertificates(folder);
    writeFileSync(hook, 'require("node:net").createServer().listen(process.env.HOOK_SOCKET).unref();');
  });
  after(() => rmSync(folder, { recursive: true }));

  const cases: [string, string, string[], object][] = [
    ["--require in NODE_OPTIONS", `--require "${hook}" --tls-max-v1.2 --use-openssl-ca`, [], { SSL_CERT_FILE: ca }],
    ["--import in NODE_OPTIONS", `--import="${hook}" --tls-max-v1.2 --max-old-space-size=512`, [], { NODE_EXTRA_CA_CERTS: ca }],
    [
      "arguments",
      "",
      ["-r", hook, "--tls-max-v1.2", "--dns-result-order", "ipv4first", "--use-openssl-ca"],
      { SSL_CERT_FILE: ca },
    ],
  ];
  for (const [index, [name, NODE_OPTIONS, words, trust]] of cases.entries()) {
    test(name, async () => {
      const done = join(folder, `done-${index}`);
      const protocols = new Set<string | null>();
      const server = createServer(tls, ({ socket }, response) => {
        protocols.add((socket as TLSSocket).getProtocol());
        writeFileSync(done, "");
        response.end("{}");
      });
      // The hook listens on a path rather than a port, which another test could take.
      const variables = { JOBBOARD_URL: `https://${await listen(server)}`, HOOK_SOCKET: join(folder, `socket-${index}`) };
      try {
        const options = { env: { NODE_OPTIONS, ...variables, ...trust }, timeout: 240_000 };
        const running = promisify(execFile)(process.execPath, [...words, program, done], options);
        // A warning means that there is no thread.
        running.child.stderr?.on("data", () => running.child.kill());
        assert.equal((await running).stdout, "answered for session\n");
        assert.deepEqual([...protocols], ["TLSv1.2"]);
      } finally {
        shut(server);
      }
    });
  }
});
