// The manual's TypeScript tabs. test_tabs.py explains the markers.
import { App } from "jobboard";

// tab worker
const app = new App();
const resize = app.task("resize", async ({ file }: { file: string }) => `small-${file}`);
// end

const charge = (id: number) => `receipt-${id}`;
const insertAll = (texts: string[]) => [...texts.keys()];

// tab batch
app.task("index", { batch: 500 }, async (texts: string[]) => insertAll(texts));
// tab steps
app.task("order", async ({ id }: { id: number }, run) => {
  await run.step("charge", () => charge(id));
  const approver = await run.waitFor<string>("approval", { timeout: "3d" });
  await run.sleep("cool-off", "1s");
  return approver;
});
// tab children
app.task("album", async ({ files }: { files: string[] }, run) => {
  const jobs = files.map((file) => resize.job({ file }));
  return await run.callAll("resize", jobs);
});
// tab follow-up
app.task("upload", async (image: { file: string }, run) => {
  run.followUp(resize.job(image));
});
// end

async function postWithOptions(image: { file: string }) {
  // tab delay
  const job = await resize.post(image, { delay: "1h", priority: "HIGH" });
  // tab cancel
  await job.cancel();
  // tab retries
  await resize.post(image, { maxFailures: 5, maxRun: "10m" });
  // end
  for (let round = 0; round < 2; round++) {
    // tab key
    await resize.post(image, { key: "cat" });
    // end
  }
  // tab group
  await resize.post(image, { group: "customer:7" });
  // tab policy
  await app.setGroup("customer:*", { running: 2, rates: [{ count: 30, per: "1m" }] });
  // tab schedule
  await app.setSchedule("nightly", resize.job(image), { cron: "0 2 * * *", tz: "Europe/Berlin" });
  // tab signal
  await app.signalByKey("order:7", "approval", "ann");
  // end
}

if (process.argv[2] === "work") {
  // tab worker
  await app.work();
  // end
} else {
  await postWithOptions({ file: "cat.png" });
  // tab post
  const image = { file: "cat.png" };
  const job = await resize.post(image);
  console.log(await job.result({ timeout: "1m" }));
  // tab after
  await resize.post(image, { after: [job] });
  // end
}
