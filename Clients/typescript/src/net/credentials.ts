import { X509Certificate } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { resolve } from "node:path";
import type { AppOptions, Logger } from "../options.js";
import { variable } from "../values/environment.js";
import { invalid } from "../values/error.js";
import { messageOf, withoutTokens } from "../values/text.js";

const MAX_BYTES = 4 << 20;

/** Changes when the file does. Undefined if it is gone, or can be read only once, like a pipe. */
function stampOf(path: string): string | undefined {
  try {
    const status = statSync(path);
    return status.isFile() ? `${status.ino} ${status.size} ${status.mtimeMs} ${status.ctimeMs}` : undefined;
  } catch {
    return undefined;
  }
}

function read(path: string, what: string): string {
  try {
    const status = statSync(path);
    if (status.size > MAX_BYTES || status.isCharacterDevice()) throw new Error("it is too large");
    const data = readFileSync(path);
    return data.toString(data[0] === 0xff && data[1] === 0xfe ? "utf16le" : "utf8");
  } catch (error) {
    if (withoutTokens(path) !== path) throw invalid(`expected the path of the ${what}, not a token`);
    throw invalid(`can't read the ${what} ${path}: ${(error as { code?: string }).code ?? messageOf(error)}`);
  }
}

function checkedToken(text: string, rule: string): string {
  if (typeof text === "string" && /^[!-~]{1,256}$/.test(text.trim())) return text.trim();
  throw invalid(`${rule} one word of at most 256 ASCII characters`);
}

function loadToken(path: string): string {
  return checkedToken(read(path, "token file"), `the token file ${path} must contain`);
}

function loadAuthorities(path: string): string {
  const certificates = read(path, "CA file").match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [""];
  try {
    for (const certificate of certificates) new X509Certificate(certificate);
  } catch {
    throw invalid(`the CA file ${path} has no valid PEM certificate`);
  }
  return `${certificates.join("\n")}\n`;
}

/** A file's latest valid content. */
class WatchedFile {
  /** Links stay unresolved, since Kubernetes replaces a file by changing a link. */
  readonly path: string;
  content: string;
  #stamp: string | undefined;
  readonly #load: (path: string) => string;

  constructor(path: string, load: (path: string) => string) {
    this.#stamp = stampOf(path);
    this.content = load(path);
    this.path = resolve(path);
    this.#load = load;
  }

  /** The path, if it can be read again. */
  get lastingPath(): string | undefined {
    return this.#stamp && this.path;
  }

  reload(log: Logger): void {
    const stamp = stampOf(this.path);
    if (stamp === undefined || stamp === this.#stamp) return;
    this.#stamp = stamp;
    try {
      this.content = this.#load(this.path);
    } catch (error) {
      log.warn(`${messageOf(error)}; still using its earlier content`);
    }
  }
}

/** The authorities that a client trusts, and its token. */
export class Credentials {
  readonly caFile: WatchedFile | undefined;
  readonly tokenFile: WatchedFile | undefined;
  readonly #token: string | undefined;
  readonly #log: Logger;

  constructor({ tlsCa, token, tokenFile }: AppOptions, log: Logger) {
    if (token !== undefined && tokenFile) throw invalid("pass either a token or a token file, not both");
    const caPath = tlsCa ?? variable("JOBBOARD_TLS_CA");
    const tokenPath = token === undefined ? (tokenFile ?? variable("JOBBOARD_TOKEN_FILE")) : undefined;
    this.caFile = caPath ? new WatchedFile(caPath, loadAuthorities) : undefined;
    this.tokenFile = tokenPath ? new WatchedFile(tokenPath, loadToken) : undefined;
    this.#token = token === undefined ? undefined : checkedToken(token, "a token must be");
    this.#log = log;
  }

  get token(): string | undefined {
    return this.tokenFile?.content ?? this.#token;
  }

  /** Why only HTTPS will do, if that is so. */
  get needForTls(): string | undefined {
    return this.token ? "a token is sent only over TLS" : this.caFile && "a CA file is set";
  }

  reload(): void {
    this.caFile?.reload(this.#log);
    this.tokenFile?.reload(this.#log);
  }
}
