import type { StepAttempt, StepMiddleware } from "../run.js";
import { final, invalid } from "../values/error.js";
import { messageOf, shown } from "../values/text.js";
import { handled, ignore } from "../values/waiting.js";

/** Gives the outcome of the handler, which `start` begins unless it is too late for that. */
export async function throughMiddleware<Subject>(
  all: readonly ((subject: Subject, next: () => Promise<void>) => unknown)[],
  subject: Subject,
  start: () => Promise<unknown> | undefined,
  onLeave: () => void,
): Promise<unknown> {
  let handling: Promise<unknown> | undefined;
  let failure: { error: unknown } | undefined;
  const from = async (index: number): Promise<void> => {
    const middleware = all[index];
    if (middleware) return void (await middleware(subject, () => handled(from(index + 1))));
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

/** The same for a step's function. If middleware could leave that out, the step would be recorded as done. */
export async function throughStepMiddleware(
  all: readonly StepMiddleware[],
  attempt: StepAttempt,
  start: () => Promise<unknown>,
): Promise<unknown> {
  let hasStarted = false;
  let isOver = false;
  const startInTime = () => {
    hasStarted = !isOver;
    return isOver ? undefined : start();
  };
  const result = await throughMiddleware(all, attempt, startInTime, () => {
    isOver = true;
  });
  if (!hasStarted) throw final(invalid(`a middleware has returned without calling next for the step ${shown(attempt.name)}`));
  return result;
}
