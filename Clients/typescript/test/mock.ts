// A mock of a node, whose answers the test chooses.

import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import { App } from "jobboard";
import { listen, quiet, shut } from "./support.js";

// biome-ignore lint/suspicious/noExplicitAny: Tests read the bodies of requests freely.
export type AnyJson = any;

/** An answer's status, body and headers; undefined drops the connection. */
export type Answer = [number, object, Record<string, string>?] | undefined;
export type Answerer = (
  body: AnyJson,
  path: string,
  request: IncomingMessage,
  response: ServerResponse,
) => Answer | Promise<Answer>;

export const silence = new Promise<never>(() => {});

export const posted = ({ operations }: AnyJson): Answer => [
  200,
  { outcomes: operations.map(({ job }: AnyJson) => ({ posted: [{ uuid: job?.uuid }] })) },
];

export function refused(status: number, code: string): Answer {
  return [status, { error: { code, message: code, outcome: "not_applied" } }];
}

/** The app gets an address for each answerer. */
export async function withMock(
  answerers: Answerer | Answerer[],
  use: (app: App, urls: string[]) => Promise<void>,
  timeout = "2m",
) {
  const servers = [answerers].flat().map((answer) =>
    createServer(async (request, response) => {
      const body = await text(request).then(
        (sent) => JSON.parse(sent || "{}"),
        () => undefined,
      );
      const given =
        body && (await answer({ ...body, key: request.headers["idempotency-key"] }, request.url ?? "", request, response));
      if (given) response.writeHead(given[0], given[2]).end(JSON.stringify(given[1]));
      else response.destroy();
    }),
  );
  try {
    const url = await Promise.all(servers.map(listen));
    await use(new App({ url, timeout, logger: quiet, tlsCa: "", tokenFile: "" }), url);
  } finally {
    servers.forEach(shut);
  }
}
