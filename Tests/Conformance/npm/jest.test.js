const { readFile } = require("node:fs/promises");
const { App, JobboardError, Reject } = require("jobboard");
const { TestNode } = require("jobboard/testing");

test("tasks run in Jest's sandbox, where Node's own objects are of another realm", async () => {
  const warnings = [];
  const app = new App({ logger: { warn: (text) => warnings.push(text), error() {} } });
  const echo = app.task("echo", (details, run) => run.step("copy", () => structuredClone(details)));
  const read = app.task("read", { maxFailures: 1 }, () => readFile("missing"));
  const reject = app.task("reject", () => Promise.reject(new Reject("no")));
  const node = await TestNode.start();
  try {
    const board = node.use(app);
    const notBefore = structuredClone(new Date(1e12));
    const [echoed, failed, rejected] = await app.postAll([echo.job({ list: [1] }, { notBefore }), read.job(), reject.job()]);
    await board.runUntilIdle();
    expect(await echoed.result()).toStrictEqual({ list: [1] });
    expect((await failed.get()).lastFailure).toMatch(/^Error: ENOENT: no such file or directory, open 'missing'/);
    await expect(rejected.result()).rejects.toBeInstanceOf(JobboardError);
    expect(warnings).toEqual([]);
  } finally {
    await node.stop();
  }
}, 300_000);
