import { Buffer } from "node:buffer";
import http from "node:http";
import https from "node:https";
import { after } from "../values/time.js";
import { ignore, onAbort } from "../values/waiting.js";

const MOST_ANSWER_BYTES = 256 << 20;
const NOT_CONNECTED = ["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN", "EADDRNOTAVAIL", "EMFILE"];
const BAD_CERTIFICATE = /CERT|SELF_SIGNED|^UNABLE_TO_|^INVALID_(CA|PURPOSE)$/;
const NOT_TLS = ["EPROTO", "ERR_SSL_WRONG_VERSION_NUMBER"];

export interface Attempt {
  url: string;
  method: string;
  target: string;
  headers: Record<string, string>;
  body?: string | undefined;
  /** PEM certificates; by default the system's. */
  ca: string | undefined;
  timeout: number;
  signal?: AbortSignal | undefined;
}

export interface Reply {
  status: number;
  body: string;
  history: string | undefined;
  /** The ids of the node that has answered, and of its leader. */
  node: string | undefined;
  leader: string | undefined;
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
  readonly #plain = new http.Agent({ keepAlive: true, maxFreeSockets: 32 });
  readonly #secure = new https.Agent({ keepAlive: true, maxFreeSockets: 32 });

  /** Never rejects. */
  send({ url, method, target, headers, body, ca, timeout, signal }: Attempt): Promise<Reply | NoReply> {
    return new Promise((resolve) => {
      let request: http.ClientRequest | undefined;
      let [isOver, isConnecting] = [false, false];
      const isSecure = url.startsWith("https:");
      const end = (reply: Reply | NoReply) => {
        if (isOver) return;
        isOver = true;
        cancelTimer();
        stopListening();
        if (!isReply(reply)) request?.destroy();
        resolve(isConnecting && !isReply(reply) ? { ...reply, wasSent: false } : reply);
      };
      const giveUp = (reason: string) => end({ status: 0, reason, wasSent: true });
      const fail = (error: Error) => end(noReply(error));
      const cancelTimer = after(timeout, () => giveUp("timed out"));
      const stopListening = onAbort(signal, () => giveUp("aborted"));

      const receive = (response: http.IncomingMessage) => {
        const chunks: Uint8Array[] = [];
        const header = (name: string) => response.headers[`jobboard-${name}`] as string | undefined;
        let size = 0;
        response.on("data", (chunk: Uint8Array) => {
          size += chunk.length;
          if (size > MOST_ANSWER_BYTES) giveUp("the answer is too large");
          else chunks.push(chunk);
        });
        response.on("error", fail);
        response.on("end", () => {
          if (size < Number(response.headers["content-length"])) return giveUp("the answer was cut off");
          const [status, text] = [response.statusCode ?? 500, Buffer.concat(chunks).toString()];
          end({ status, body: text, history: header("cluster"), node: header("node"), leader: header("leader") });
        });
      };

      try {
        const data = body === undefined ? undefined : Buffer.from(body);
        if (data) Object.assign(headers, { "Content-Type": "application/json", "Content-Length": String(data.length) });
        request = isSecure
          ? https.request(url + target, { method, headers, agent: this.#secure, ...(ca ? { ca } : {}) }, receive)
          : http.request(url + target, { method, headers, agent: this.#plain }, receive);
        request.on("error", fail);
        request.on("socket", (socket) => {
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
  }

  /** Closes the idle connections. */
  close(): void {
    for (const agent of [this.#plain, this.#secure]) {
      for (const sockets of Object.values(agent.freeSockets ?? {})) for (const socket of [...(sockets ?? [])]) socket.destroy();
    }
  }
}
