// Rules for the library's source.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../../../../../../Clients/typescript/src", import.meta.url));
const read = (file: string) => readFileSync(join(root, file), "utf8");

function filesIn(folder: string): string[] {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) =>
    entry.isDirectory() ? filesIn(join(folder, entry.name)) : join(folder, entry.name),
  );
}

/** Also those of types, and what it exports from others. */
function importsOf(file: string): string[] {
  const paths = read(file).matchAll(/\b(?:from|import) ?\(?"(\.[^"]+)\.js"/g);
  return Array.from(paths, ([, path]) => join(dirname(file), `${path}.ts`));
}

function cycleAmong(files: string[], imports: (file: string) => string[]): string[] | undefined {
  const checked = new Set<string>();
  const search = (file: string, path: string[]): string[] | undefined => {
    if (path.includes(file)) return [...path.slice(path.indexOf(file)), file];
    if (checked.has(file)) return undefined;
    checked.add(file);
    return imports(file)
      .map((next) => search(next, [...path, file]))
      .find(Boolean);
  };
  return files.map((file) => search(file, [])).find(Boolean);
}

test("imports point one way, also those of types", () => {
  assert.equal(cycleAmong(filesIn(""), importsOf), undefined);
  const withCycle = (file: string) => (file === "values/error.ts" ? ["app.ts"] : importsOf(file));
  assert.ok(cycleAmong(["app.ts"], withCycle)?.includes("values/error.ts"));
});

test("the worker's core has no clock, timer, promise, signal, randomness or I/O", () => {
  const impure =
    /\b(Date|performance|Promise|async|Abort\w+|random\w*|set(Timeout|Interval|Immediate))\b|"node:|\/(time|waiting)\.js/;
  for (const file of [...filesIn("worker/core"), "worker/endings.ts", "worker/checkpoint.ts"])
    assert.doesNotMatch(read(file), impure, file);
});
