import type { Middleware, Run } from "../run.js";
import { final, invalid } from "../values/error.js";
import { messageOf } from "../values/text.js";
import { handled, ignore } from "../values/waiting.js";

/** Gives the outcome of the handler, which `start` begins unless it is too late for that. */
export async function throughMiddleware(
  all: readonly Middleware[],
  run: Run,
  start: () => Promise<unknown> | undefined,
  onLeave: () => void,
): Promise<unknown> {
  let handling: Promise<unknown> | undefined;
  let failure: { error: unknown } | undefined;
  const from = async (index: number): Promise<void> => {
    const middleware = all[index];
    if (middleware) return void (await middleware(run, () => handled(from(index + 1))));
    if (handling) {
      const reason = failure ? `; the handler had failed: ${messageOf(failure.error)}` : "";
      throw final(invalid(`a middleware has called next twice${reason}`));
    }
    handling = start();
    try {
      await handling;
    } catch (error) {
      failure = { error };
      throw error;
    }
  };
  try {
    await from(0);
  } catch (error) {
    // The run isn't over while its handler goes on, as after a race with a timer.
    await handling?.catch(ignore);
    throw error;
  } finally {
    onLeave();
  }
  // A middleware that catches an error to log it must not turn it into a success.
  return await handling;
}
