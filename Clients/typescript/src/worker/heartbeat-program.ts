// The program of the heartbeat thread. Bundlers lose separate files and rewrite functions, so the thread runs a copy of it
// as text, in heartbeat-text.ts. After a change, run `UPDATE_DOCS=1 Scripts/check-typescript heartbeats`.
//
// It doesn't wait for a node that is slow to answer, but asks the next one as well, on a new connection. Nor does it wait for
// the look-up of a name, since it shares Node's thread pool with the handlers.

// That text isn't a module, so only types can be imported here.
import type { LookupAddress, LookupOptions } from "node:dns";
import type { RequestOptions } from "node:https";

/** What the main thread sends. Null ends the heartbeats. */
export interface Orders {
  session: string;
  ttl: number;
  urls: string[];
  history: string | undefined;
  addresses: Map<string, LookupAddress[]>;
  /** How long a look-up may take before the addresses that the name last had are used. */
  lookupTime: number;
  token: string | undefined;
  tokenFile: string | undefined;
  ca: string | undefined;
  caFile: string | undefined;
}

/** What this thread sends. `age` is how long ago the heartbeat was sent that has been answered. */
export type Report = "ready" | { session: string; age: number };

type Timer = ReturnType<typeof setTimeout> | undefined;
type Callback = (error: Error | null, address?: string | LookupAddress[], family?: number) => void;

async function main(): Promise<void> {
  const [{ parentPort }, http, https, fs, dns] = await Promise.all([
    import("node:worker_threads"),
    import("node:http"),
    import("node:https"),
    import("node:fs"),
    import("node:dns"),
  ]);
  const report = (message: Report) => parentPort?.postMessage(message);
  const agents = { http: new http.Agent({ keepAlive: true }), https: new https.Agent({ keepAlive: true }) };
  let orders: Orders | null = null;
  let ticker: Timer;
  let url: string | undefined;
  /** When the last heartbeat that has been answered was sent. */
  let confirmed = 0;
  /** The last node that was asked has not answered, or is sick. */
  let isOwed = false;

  function latest(path: string | undefined, pattern: RegExp, known: string | undefined): string | undefined {
    try {
      return (path && fs.readFileSync(path, "utf8").trim().match(pattern)?.join("\n")) || known;
    } catch {
      return known;
    }
  }

  const found = new Map<string, LookupAddress[]>();
  const pending = new Set<string>();
  /** How many connections each host has had. Each begins with the next address, since the last one's node may be frozen. */
  const connections = new Map<string, number>();
  function lookup(host: string, options: LookupOptions, callback: Callback): void {
    // Either thread may have the newer addresses.
    const both = [...(found.get(host) ?? []), ...(orders?.addresses.get(host) ?? [])];
    const known = both.length > 0 ? [...new Map(both.map((each) => [each.address, each])).values()] : undefined;
    const count = connections.get(host) ?? 0;
    connections.set(host, count + 1);
    let isAnswered = false;
    const answer = (error: Error | null, addresses: LookupAddress[] | undefined) => {
      if (isAnswered) return;
      isAnswered = true;
      clearTimeout(timer);
      const rotated = addresses?.map((_, index) => addresses[(index + count) % addresses.length] as LookupAddress);
      callback(addresses ? null : error, options.all ? rotated : addresses?.[0]?.address, addresses?.[0]?.family);
    };
    const timer: Timer = known && setTimeout(answer, orders?.lookupTime, null, known);
    if (pending.has(host)) {
      if (!known) answer(new Error("the look-up is late"), undefined);
      return;
    }
    pending.add(host);
    dns.lookup(host, { ...options, all: true }, (error, addresses) => {
      pending.delete(host);
      if (!error) found.set(host, addresses);
      answer(error, error ? known : addresses);
    });
  }

  function requestOptions(orders: Orders, isSecure: boolean): RequestOptions {
    orders.token = latest(orders.tokenFile, /^[!-~]{1,256}$/, orders.token);
    orders.ca = latest(orders.caFile, /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g, orders.ca);
    const { token, ca, history } = orders;
    const headers = { ...(token && { Authorization: `Bearer ${token}` }), ...(history && { "Jobboard-Cluster": history }) };
    const options: RequestOptions = { method: "PUT", headers, agent: isSecure ? agents.https : agents.http, ...(ca && { ca }) };
    if (!process.versions.bun && !process.versions.deno) options.lookup = lookup as RequestOptions["lookup"];
    // Bun's pool can't be emptied.
    if (isOwed && process.versions.bun) options.agent = false;
    return options;
  }

  function beat(triesLeft: number): void {
    if (!orders) return;
    const { urls, session, ttl } = orders;
    const sent = performance.now();
    if (isOwed || !url) url = urls[(urls.indexOf(url ?? "") + 1) % urls.length] as string;
    for (const agent of isOwed ? Object.values(agents) : []) {
      for (const socket of Object.values(agent.freeSockets ?? {}).flat()) socket?.destroy();
    }
    const asked = url;
    const isSecure = url.startsWith("https:");
    const options = requestOptions(orders, isSecure);
    const target = `${url}/v1/sessions/${session}`;
    // As in net/http.ts, this keeps Bun from the proxy.
    if (process.versions.bun && !isSecure && (process.env.HTTP_PROXY || process.env.http_proxy)) options.path = target;
    isOwed = true;
    let isOver = false;
    const end = (status: number | "silent" | "failed" | undefined, isSick = false) => {
      if (isOver) return;
      isOver = true;
      clearTimeout(limit);
      if (session !== orders?.session) return;
      if (status === 200) {
        url = asked;
        isOwed = isSick;
        confirmed = Math.max(confirmed, sent);
        report({ session, age: performance.now() - sent });
      } else if (status !== "silent" && isOwed && triesLeft > 0) beat(triesLeft - 1);
    };
    const request = (isSecure ? https : http).request(target, options, (response) => {
      response.on("error", () => {}).resume();
      end(response.statusCode, "jobboard-sick" in response.headers);
    });
    const giveUp = () => {
      end("silent");
      request.destroy();
    };
    const limit = setTimeout(giveUp, Math.min(ttl, 10000));
    request.on("error", () => end("failed")).end();
  }

  function beatIfDue(): void {
    if (orders && performance.now() - confirmed >= orders.ttl / 4) beat(orders.urls.length - 1);
  }

  parentPort?.on("message", (given: Orders | null) => {
    const isNew = given?.session !== orders?.session;
    orders = given;
    if (!isNew) return;
    clearInterval(ticker);
    url = undefined;
    isOwed = false;
    confirmed = performance.now();
    if (orders) ticker = setInterval(beatIfDue, Math.min(orders.ttl / 8, 1000));
    else for (const agent of Object.values(agents)) agent.destroy();
  });
  report("ready");
}

void main();
