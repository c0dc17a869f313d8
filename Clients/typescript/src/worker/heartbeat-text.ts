// Generated from heartbeat-program.ts by test/heartbeats.test.ts. Don't edit.

export const PROGRAM_TEXT: string = `
async function main() { const [{ parentPort }, http, https, fs, dns] = await Promise.all([ import("node:worker_threads"),
import("node:http"), import("node:https"), import("node:fs"), import("node:dns"), ]);
const report = (message) => parentPort?.postMessage(message);
const agents = { http: new http.Agent({ keepAlive: true }), https: new https.Agent({ keepAlive: true }) }; let orders = null;
let ticker; let url; let confirmed = 0; let isOwed = false; function latest(path, pattern, known) { try {
return (path && fs.readFileSync(path, "utf8").trim().match(pattern)?.join("\\n")) || known; } catch { return known; } }
const found = new Map(); const pending = new Set(); const connections = new Map(); function lookup(host, options, callback) {
const both = [...(found.get(host) ?? []), ...(orders?.addresses.get(host) ?? [])];
const known = both.length > 0 ? [...new Map(both.map((each) => [each.address, each])).values()] : undefined;
const count = connections.get(host) ?? 0; connections.set(host, count + 1); let isAnswered = false;
const answer = (error, addresses) => { if (isAnswered) return; isAnswered = true; clearTimeout(timer);
const rotated = addresses?.map((_, index) => addresses[(index + count) % addresses.length]);
callback(addresses ? null : error, options.all ? rotated : addresses?.[0]?.address, addresses?.[0]?.family); };
const timer = known && setTimeout(answer, orders?.lookupTime, null, known); if (pending.has(host)) { if (!known)
answer(new Error("the look-up is late"), undefined); return; } pending.add(host);
dns.lookup(host, { ...options, all: true }, (error, addresses) => { pending.delete(host); if (!error) found.set(host, addresses);
answer(error, error ? known : addresses); }); } function requestOptions(orders, isSecure) {
orders.token = latest(orders.tokenFile, /^[!-~]{1,256}$/, orders.token);
orders.ca = latest(orders.caFile, /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g, orders.ca);
const { token, ca, history } = orders;
const headers = { ...(token && { Authorization: \`Bearer \${token}\` }), ...(history && { "Jobboard-Cluster": history }) };
const options = { method: "PUT", headers, agent: isSecure ? agents.https : agents.http, ...(ca && { ca }) };
if (!process.versions.bun && !process.versions.deno) options.lookup = lookup; if (isOwed && process.versions.bun)
options.agent = false; return options; } function beat(triesLeft) { if (!orders) return; const { urls, session, ttl } = orders;
const sent = performance.now(); if (isOwed || !url) url = urls[(urls.indexOf(url ?? "") + 1) % urls.length];
for (const agent of isOwed ? Object.values(agents) : []) { for (const socket of Object.values(agent.freeSockets ?? {}).flat())
socket?.destroy(); } const asked = url; const isSecure = url.startsWith("https:");
const options = requestOptions(orders, isSecure); const target = \`\${url}/v1/sessions/\${session}\`;
if (process.versions.bun && !isSecure && (process.env.HTTP_PROXY || process.env.http_proxy)) options.path = target; isOwed = true;
let isOver = false; const end = (status, isSick = false) => { if (isOver) return; isOver = true; clearTimeout(limit);
if (session !== orders?.session) return; if (status === 200) { url = asked; isOwed = isSick;
confirmed = Math.max(confirmed, sent); report({ session, age: performance.now() - sent }); }
else if (status !== "silent" && isOwed && triesLeft > 0) beat(triesLeft - 1); };
const request = (isSecure ? https : http).request(target, options, (response) => { response.on("error", () => { }).resume();
end(response.statusCode, "jobboard-sick" in response.headers); }); const giveUp = () => { end("silent"); request.destroy(); };
const limit = setTimeout(giveUp, Math.min(ttl, 10000)); request.on("error", () => end("failed")).end(); } function beatIfDue() {
if (orders && performance.now() - confirmed >= orders.ttl / 4) beat(orders.urls.length - 1); }
parentPort?.on("message", (given) => { const isNew = given?.session !== orders?.session; orders = given; if (!isNew) return;
clearInterval(ticker); url = undefined; isOwed = false; confirmed = performance.now(); if (orders)
ticker = setInterval(beatIfDue, Math.min(orders.ttl / 8, 1000)); else for (const agent of Object.values(agents)) agent.destroy();
}); report("ready"); } void main();
`;
