// Lets a run see the writes that its handler makes through any app.

import { AsyncLocalStorage } from "node:async_hooks";
import { shared } from "./values/copies.js";

export type Write = "post" | "signal" | "other";

/** @internal It is told before each write, and may refuse it by throwing. Posts inherit its `traceparent`. */
export type WriteGuard = ((write: Write) => void) & { traceparent?: string };

/** @internal */
export const writeGuard = shared("writeGuard", () => new AsyncLocalStorage<WriteGuard>());

/** @internal */
export function announce(write: Write): void {
  writeGuard.getStore()?.(write);
}
