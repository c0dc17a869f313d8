import assert from "node:assert/strict";
import { after, test } from "node:test";
import { TestNode } from "jobboard/testing";
import { app, CardDeclined, services, subscription } from "./subscription.js";

const node = await TestNode.start({ testClock: true });
after(() => node.stop());

test("a year of a subscription, with a declined card, a reminder and a cancel", async () => {
  const board = node.use(app);
  const start = await board.now();
  const today = async () => Math.round(((await board.now()).getTime() - start.getTime()) / 86_400_000);
  const charges: number[] = [];
  const mails: string[] = [];
  services.charge = async () => {
    const day = await today();
    if (day >= 90 && day < 94) throw new CardDeclined("insufficient funds");
    charges.push(day);
  };
  services.mail = async (_, text) => void mails.push(`day ${await today()}: ${text}`);

  const job = await subscription.post({ customer: "ann", month: 1 });
  await board.advance("360d");
  await job.signal("cancel");
  await board.advance("60d");

  assert.deepEqual(charges, [0, 30, 60, 94, 124, 154, 184, 214, 244, 274, 304, 334]);
  assert.deepEqual(mails, ["day 90: Please check your card.", "day 360: Sorry to see you go."]);
  assert.equal(await job.result({ timeout: 0 }), 12);
});
