import { Buffer } from "node:buffer";
import http from "node:http";
import https from "node:https";
import process from "node:process";
import { variable } from "../values/environment.js";
import { after, now } from "../values/time.js";
import { ignore, onAbort } from "../values/waiting.js";
import { Names } from "./names.js";
import type { Progress } from "./progress.js";

const MAX_ANSWER_BYTES = 256 << 20;
const NOT_CONNECTED = ["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN", "EADDRNOTAVAIL", "EMFILE"];
const BAD_CERTIFICATE = /CERT|SELF_SIGNED|^UNABLE_TO_|^INVALID_(CA|PURPOSE)$/;
const NOT_TLS = ["EPROTO", "ERR_SSL_WRONG_VERSION_NUMBER"];
/** The others look up names and pool connections in their own ways. */
const IS_NODE = !process.versions.bun && !process.versions.deno;
/** Bun sends every request to `HTTP_PROXY`, unless its path is a whole URL. It then takes the host itself for the proxy. */
const needsWholeUrl = () => Boolean(process.versions.bun && (variable("HTTP_PROXY") ?? variable("http_proxy")));

export interface Outgoing {
  url: string;
  method: string;
  target: string;
  headers: Record<string, string>;
  body?: string | undefined;
  /** PEM certificates; by default the system's. */
  ca: string | undefined;
  progress: Progress;
  /** It is sent beside an earlier attempt. */
  isCopy: boolean;
  omitsExpect?: boolean | undefined;
  signal?: AbortSignal | undefined;
}

/** One HTTP request to one address. */
export interface Attempt {
  url: string;
  isCopy: boolean;
  progress: Progress;
  /** Never rejects. */
  reply: Promise<Reply | NoReply>;
  cancel(): void;
  /** It is silent, so new connections should prefer its host's other IP addresses. */
  suspect(): void;
}

export interface Reply {
  status: number;
  body: string;
  history: string | undefined;
  /** The ids of the node that has answered, and of its leader. */
  node: string | undefined;
  leader: string | undefined;
  /** The node says that others would serve better. */
  isSick: boolean;
  /** The cluster has kept this answer under the request's idempotency key. */
  isReplayed: boolean;
  location: string | undefined;
}

export interface NoReply {
  status: 0;
  reason: string;
  /** False if the request certainly didn't reach the node. */
  wasSent: boolean;
  isBadCertificate?: boolean;
}

export const isReply = (reply: Reply | NoReply): reply is Reply => reply.status !== 0;

function noReply(error: Error & { code?: unknown; syscall?: unknown }): NoReply {
  const code = String(error.code ?? "");
  if (BAD_CERTIFICATE.test(code)) {
    const reason = `bad certificate: ${error.message}; is the CA file missing or wrong?`;
    return { status: 0, reason, wasSent: false, isBadCertificate: true };
  }
  const reason = NOT_TLS.includes(code) ? "TLS failed; is it turned on at this port?" : error.message.trim() || code;
  return { status: 0, reason, wasSent: error.syscall !== "connect" && !NOT_CONNECTED.includes(code) };
}

/** Single HTTP requests, on connections that are kept but don't keep the process alive. */
export class Connections {
  readonly names = new Names();
  readonly #plain = new http.Agent({ keepAlive: true, maxFreeSockets: 128 });
  readonly #secure = new https.Agent({ keepAlive: true, maxFreeSockets: 128 });
  /** The first attempts with a large body that are in flight. */
  readonly #uploads = new Set<Progress>();
  /** A proxy may ignore or refuse `Expect: 100-continue`. These are set once it was met, and once it was refused. */
  meetsExpect = false;
  refusesExpect = false;

  send({ url, method, target, headers, body, ca, progress, isCopy, omitsExpect, signal }: Outgoing): Attempt {
    let cancel = ignore;
    let request: http.ClientRequest | undefined;
    const suspect = () => this.names.avoid(request?.socket?.remoteAddress);
    const reply = new Promise<Reply | NoReply>((resolve) => {
      let isOver = false;
      let isConnecting = false;
      const isSecure = url.startsWith("https:");
      const end = (reply: Reply | NoReply) => {
        if (isOver) return;
        isOver = true;
        cancelTimer();
        stopListening();
        this.#uploads.delete(progress);
        if (!isReply(reply)) request?.destroy();
        resolve(isConnecting && !isReply(reply) ? { ...reply, wasSent: false } : reply);
      };
      const giveUp = (reason: string) => end({ status: 0, reason, wasSent: true });
      const fail = (error: Error) => end(noReply(error));
      const expire = () => {
        const rest = progress.deadline - now();
        // An upload's deadline comes closer again once its answer begins.
        if (rest > 0) cancelTimer = after(Math.min(rest, progress.limit), expire);
        else {
          suspect();
          giveUp("timed out");
        }
      };
      let cancelTimer = after(progress.wait + progress.limit, expire);
      cancel = () => giveUp("aborted");
      const stopListening = onAbort(signal, cancel);

      const receive = (response: http.IncomingMessage) => {
        const chunks: Uint8Array[] = [];
        const header = (name: string) => response.headers[`jobboard-${name}`] as string | undefined;
        let size = 0;
        progress.receive(0, now());
        response.on("data", (chunk: Uint8Array) => {
          size += chunk.length;
          progress.receive(chunk.length, now());
          if (size > MAX_ANSWER_BYTES) giveUp("the answer is too large");
          else chunks.push(chunk);
        });
        response.on("error", fail);
        response.on("end", () => {
          if (size < Number(response.headers["content-length"])) return giveUp("the answer was cut off");
          const status = response.statusCode ?? 500;
          const text = Buffer.concat(chunks).toString();
          const sender = { history: header("cluster"), node: header("node"), leader: header("leader") };
          const flags = { isSick: header("sick") !== undefined, isReplayed: "idempotency-replayed" in response.headers };
          end({ status, body: text, ...sender, ...flags, location: response.headers.location });
        });
      };

      try {
        const data = body === undefined ? undefined : Buffer.from(body);
        if (data) Object.assign(headers, { "Content-Type": "application/json", "Content-Length": String(data.length) });
        progress.size = progress.backlog = data?.length ?? 0;
        progress.expects = progress.isLarge && !omitsExpect && !this.refusesExpect;
        if (progress.expects) this.#beginUpload(progress, headers, isCopy);
        // Bun has a pool of its own, which `close` doesn't reach.
        const agent = isCopy && process.versions.bun ? false : isSecure ? this.#secure : this.#plain;
        const options = { method, headers, agent, ...(IS_NODE && { lookup: this.names.lookup as never }) };
        request = isSecure
          ? https.request(url + target, { ...options, ...(ca ? { ca } : {}) }, receive)
          : http.request(url + target, needsWholeUrl() ? { ...options, path: url + target } : options, receive);
        request.on("error", fail);
        if (progress.expects) {
          request.on("continue", () => {
            progress.acceptedAt ??= now();
            this.meetsExpect = true;
          });
        }
        request.on("socket", (socket) => {
          // Deno would send it again without a word if a reused connection closes, even if we have closed it.
          if (process.versions.deno) Object.assign(request as object, { reusedSocket: false });
          if (!socket.connecting) return;
          isConnecting = true;
          // A kept connection may fail between two requests, when nothing else listens.
          socket.on("error", ignore).prependOnceListener(isSecure ? "secureConnect" : "connect", () => {
            isConnecting = false;
          });
        });
        request.end(data);
      } catch (error) {
        end({ ...noReply(error as Error), wasSent: false });
      }
    });
    return { url, isCopy, progress, reply, cancel, suspect };
  }

  #beginUpload(progress: Progress, headers: Record<string, string>, isCopy: boolean): void {
    headers.Expect = "100-continue";
    progress.owesInterim = this.meetsExpect;
    if (!isCopy) this.#uploads.add(progress);
    const total = [...this.#uploads].reduce((sum, each) => sum + each.size, 0);
    for (const each of [progress, ...this.#uploads]) each.backlog = Math.max(each.backlog, total);
  }

  /** Closes the idle connections. */
  close(): void {
    for (const agent of [this.#plain, this.#secure]) {
      for (const sockets of Object.values(agent.freeSockets ?? {})) for (const socket of [...(sockets ?? [])]) socket.destroy();
    }
  }
}
