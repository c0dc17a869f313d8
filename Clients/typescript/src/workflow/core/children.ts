// The hashes by which all libraries recognise a recorded child.

import { Buffer } from "node:buffer";
import { digestOfText } from "../../values/digest.js";
import { isObject } from "../../values/envelope.js";
import { parseJson } from "../../values/json.js";

/** A task, and its details as JSON. */
type Called = { readonly name: string; readonly details: string };

const bytes = (text: string) => Buffer.from(text).toString("latin1");

const sortedEntries = (value: object) => Object.entries(value).sort(([a], [b]) => (bytes(a) < bytes(b) ? -1 : 1));

/** The form that all libraries hash. */
function canonical(value: unknown): string {
  if (typeof value === "bigint" || Number.isInteger(value)) return String(BigInt(value as number));
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(canonical).join(",")}]`;
  const members = sortedEntries(value).map(([key, item]) => `${JSON.stringify(key)}:${canonical(item)}`);
  return `{${members.join(",")}}`;
}

/** Every run of a job asks for the digests of all its earlier children again. Only short texts are kept. */
const recent = new Map<string, string>();
const MAX_RECENT = 10_000;
const MAX_RECENT_LENGTH = 256;

export function digestOf({ name, details }: Called): string {
  const key = `${name}\n${details}`;
  let digest = recent.get(key);
  if (digest) return digest;
  digest = digestOfText(`${name}\n${canonical(parseJson(details))}`);
  if (recent.size === MAX_RECENT) recent.clear();
  if (key.length <= MAX_RECENT_LENGTH) recent.set(key, digest);
  return digest;
}

const HASH_LENGTH = 8;

/** The hashes of a child's task, and of the name and value of each argument. Empty if its details have no such members. */
export function fingerprintOf({ name, details }: Called): string {
  const value = parseJson(details) ?? {};
  if (!isObject(value)) return "";
  const parts = sortedEntries(value).flatMap(([key, item]) => [key, canonical(item)]);
  return [name, ...parts].map((part) => digestOfText(part).slice(0, HASH_LENGTH)).join("");
}

export interface Fingerprint {
  readonly task: string;
  readonly values: ReadonlyMap<string, string>;
}

export function readFingerprint(text: string): Fingerprint | undefined {
  const hashAt = (index: number) => text.slice(index * HASH_LENGTH, (index + 1) * HASH_LENGTH);
  const values = new Map<string, string>();
  for (let index = 1; hashAt(index); index += 2) values.set(hashAt(index), hashAt(index + 1));
  return text ? { task: hashAt(0), values } : undefined;
}
