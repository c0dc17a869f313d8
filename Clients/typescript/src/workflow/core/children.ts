// Which recorded step belongs to which child. A list that is made from a set or a query may have another order in each run.

import { Buffer } from "node:buffer";
import type { NewJob } from "../../new-job.js";
import { digestOfText } from "../../values/digest.js";
import { parseJson } from "../../values/json.js";

const bytes = (text: string) => Buffer.from(text).toString("latin1");

/** The form that all libraries hash. */
function canonical(value: unknown): string {
  if (typeof value === "bigint" || Number.isInteger(value)) return String(BigInt(value as number));
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(canonical).join(",")}]`;
  const entries = Object.entries(value).sort(([a], [b]) => (bytes(a) < bytes(b) ? -1 : 1));
  return `{${entries.map(([key, item]) => `${JSON.stringify(key)}:${canonical(item)}`).join(",")}}`;
}

/** Every run of a job asks for the digests of all its earlier children again. Only short texts are kept. */
const recent = new Map<string, string>();
const MAX_RECENT = 10_000;
const MAX_RECENT_LENGTH = 256;

export function digestOf({ name, details }: NewJob): string {
  const key = `${name}\n${details}`;
  let digest = recent.get(key);
  if (digest) return digest;
  digest = digestOfText(`${name}\n${canonical(parseJson(details))}`);
  if (recent.size === MAX_RECENT) recent.clear();
  if (key.length <= MAX_RECENT_LENGTH) recent.set(key, digest);
  return digest;
}

/**
 * The position of each child's step. `recorded` has the digest at each position, if any, and is at least as long as `digests`.
 * A child that matches no step keeps its own position if that is free.
 */
export function positions(digests: readonly string[], recorded: readonly (string | undefined)[]): number[] {
  const found = digests.map((digest, index) => (recorded[index] === digest ? index : undefined));
  const free = new Set([...recorded.keys()].filter((index) => found[index] === undefined));
  const byDigest = new Map<string | undefined, number[]>();
  for (const index of [...free].reverse()) {
    if (!byDigest.get(recorded[index])?.push(index)) byDigest.set(recorded[index], [index]);
  }
  const rest = free.values();
  const choices = [(index: number) => byDigest.get(digests[index])?.pop(), (index: number) => index, () => rest.next().value];
  for (const choose of choices) {
    for (const index of found.keys()) {
      const position = found[index] === undefined ? choose(index) : undefined;
      if (position !== undefined && free.delete(position)) found[index] = position;
    }
  }
  return found as number[];
}
