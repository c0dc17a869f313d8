import { App, Reject } from "jobboard";

export const app = new App({ board: "shop" });

export interface Order {
  id: string;
  items: string[];
}

const pack = app.task("pack", { timeout: "1m" }, ({ item }: { item: string }) => `box of ${item}`);

const refund = app.task("refund", async ({ id }: Order, run) => {
  const [trashed] = await run.parents();
  if (trashed?.steps?.some((step) => step.name === "charge" && step.state === "done")) console.log(`refunded ${id}`);
});

export const order = app.task("order", { onTrash: refund }, async ({ id, items }: Order, run) => {
  // The function runs from the top after each wait, but a recorded step is not repeated.
  await run.step("charge", () => console.log(`charged ${id}`));
  if (!(await run.waitFor<boolean>("approval", { timeout: "3d" }))) throw new Reject("the manager has refused it");
  const boxes = items.map((item) => pack.job({ item }));
  return await run.callAll("pack", boxes);
});
