// A request is a signal whose sender waits for the handler's answer.

import { type Link, signalMembers } from "./link.js";
import { automaticKey } from "./net/cluster.js";
import { inFormat7 } from "./net/formats.js";
import type { Answers } from "./net/wire.js";
import type { AskOptions } from "./options.js";
import { toMilliseconds } from "./values/durations.js";
import { JobboardError } from "./values/error.js";
import { messageOf, shown } from "./values/text.js";
import { now } from "./values/time.js";

/** @internal */
export const ASK_OPTIONS = ["timeout", "idempotencyKey", "signal"];

/** @internal `send` sends the signal. It gets the request's id, by which the cluster recognises a later call. */
export async function ask<Answer>(
  link: Link,
  board: string,
  name: string,
  { timeout, idempotencyKey: request = automaticKey(), signal }: AskOptions,
  send: (request: string) => Promise<unknown>,
): Promise<Answer> {
  const end = timeout === undefined ? Infinity : now() + toMilliseconds(timeout, "timeout");
  const sending = inFormat7(send(request));
  link.unsentRequests.add(sending);
  await sending.finally(() => link.unsentRequests.delete(sending));
  const failure = (code: JobboardError["code"], message: string, details: object) =>
    new JobboardError(code, message, { outcome: "applied", details: { ...details, idempotency_key: request } });
  const resume = `to go on waiting, ask again with idempotencyKey: ${JSON.stringify(request)}`;
  for (;;) {
    const read = { path: `/v1/boards/${board}/answer`, query: { request }, wait: Math.max(end - now(), 0), signal };
    const {
      state,
      job: uuid,
      value,
    } = await link.send<Answers["getAnswer"]>({ method: "GET", ...read }).catch((error) => {
      if (!(error instanceof JobboardError) || error === signal?.reason) throw error;
      // The read's own outcome would invite a second request.
      throw failure(
        error.code,
        `the request ${shown(name)} was sent, but its answer can't be read: ${error.message}`,
        error.details,
      );
    });
    if (state === "answered") return value as Answer;
    const subject = `the request ${shown(name)}`;
    if (state === "refused")
      throw failure("request_refused", `job ${uuid} has refused ${subject}: ${messageOf(value)}`, { uuid, reason: value });
    if (state !== "pending") {
      const fate = state === "trashed" ? "is in the trash" : "has ended or gone on";
      throw failure("unanswered", `job ${uuid} ${fate} without answering ${subject}`, { uuid, state });
    }
    if (now() >= end) throw failure("timeout", `job ${uuid} has not answered ${subject} yet; ${resume}`, { uuid });
  }
}

/** @internal */
export function askJob<Answer>(
  link: Link,
  board: string,
  job: { uuid: string } | { key: string },
  name: string,
  value: unknown,
  options: AskOptions,
): Promise<Answer> {
  const send = (id: string) => link.signal(board, job, signalMembers(name, value, id), { ...options, idempotencyKey: id });
  return ask(link, board, name, options, send);
}
