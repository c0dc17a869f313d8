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

/** From the lowest. A file's layer is its folder; "." has the public types and the calls of a client. */
const LAYERS = ["values", "net", ".", "workflow/core", "workflow", "schema", "worker/core", "worker", "entry"];
/** The files that put the layers together. */
const ENTRIES = ["index.ts", "app.ts", "testing.ts"];
/** What a lower layer shares with the one above it: the types of the app's options, and the worker's pure parts. */
const SHARED = { "options.ts": "net", "worker/endings.ts": "worker/core", "worker/kept-outcomes.ts": "worker/core" };

function mayImport(file: string, target: string): boolean {
  const rank = (path: string) => LAYERS.indexOf(ENTRIES.includes(path) ? "entry" : dirname(path));
  assert.ok(rank(file) >= 0, `${file} is in no layer`);
  return rank(target) <= rank(file) || SHARED[target as keyof typeof SHARED] === dirname(file);
}

test("a folder imports only from the layers below it", () => {
  for (const file of filesIn("")) {
    for (const target of importsOf(file)) assert.ok(mayImport(file, target), `${file} imports ${target}`);
  }
  assert.ok(!mayImport("workflow/core/journal.ts", "workflow/host.ts"));
  assert.ok(!mayImport("schema/details.ts", "worker/endings.ts"));
});

test("the cores have no clock, timer, promise, signal, randomness or I/O", () => {
  const impure = [
    /\b(Date(?!\.parse)|performance|Promise|async|Abort\w+|random\w*|set(Timeout|Interval|Immediate))\b/,
    /"node:(?!buffer)|\/(time|waiting|link)\.js/,
  ];
  const files = [...filesIn("worker/core"), "worker/endings.ts", "worker/kept-outcomes.ts", ...filesIn("workflow/core")];
  for (const file of files) for (const pattern of impure) assert.doesNotMatch(read(file), pattern, file);
});
