// A reporter for `node --test`, for old_clients.py. Each line has a test's name, its outcome, and why it failed or was skipped.

export default async function* report(events) {
  for await (const { type, data } of events) {
    let line;
    if (type === "test:stderr") line = [null, null, data.message];
    else if (type === "test:fail" && data.details.error.failureType !== "subtestsFailed") {
      const { error } = data.details;
      line = [data.name, "failed", String(error.cause?.stack ?? error)];
    } else if (type === "test:pass" && data.details.type !== "suite") {
      line = [data.name, data.skip || data.todo ? "skipped" : "passed", String(data.skip ?? data.todo ?? "")];
    }
    if (line) yield `${JSON.stringify(line)}\n`;
  }
}
