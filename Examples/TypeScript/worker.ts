import process from "node:process";
import { app } from "./shop.js";

const shutdown = new AbortController();
for (const name of ["SIGINT", "SIGTERM"]) process.once(name, () => shutdown.abort());

await app.work({ concurrency: 16, signal: shutdown.signal });
