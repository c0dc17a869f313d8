// A worker gives details that don't fit an hour, since another version of their task may have posted them. A plain post, which
// no task has checked, says so in the id that is made up for it: the last six digits repeat the first six.

import { randomUUID } from "node:crypto";

export function newJobId(isPlain: boolean): string {
  const uuid = randomUUID();
  return isPlain ? uuid.slice(0, -6) + uuid.slice(0, 6) : uuid;
}

export function isPlainPost(uuid: string): boolean {
  return uuid.endsWith(uuid.slice(0, 6));
}
