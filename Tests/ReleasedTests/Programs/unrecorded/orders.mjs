// A worker whose kept error has attributes, which the conformance driver's don't.
import { appendFileSync } from "node:fs";
import { App } from "jobboard";

const app = new App({ board: "node" });

const effect = (kind, name) => () => {
  appendFileSync("calls", `node: ${kind} ${name}\n`);
  if (name === "card") throw Object.assign(new Error("declined"), { code: "expired", status: 402 });
  return name;
};

app.task("order", async (kind, run) => {
  const details = await run.step("card", effect(kind, "card"), { keepIf: () => true }).catch((error) => {
    if (error.code !== "step_failed") throw error;
    return error.details;
  });
  await run.waitFor("vote");
  await run.step("ship", effect(kind, "ship"));
  return details;
});

await app.work();
