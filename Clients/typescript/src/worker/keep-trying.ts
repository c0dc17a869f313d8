import { hasCode, isLoss, isTransient, type JobboardError } from "../values/error.js";
import { messageOf } from "../values/text.js";
import { backoff } from "../values/time.js";
import { pause } from "../values/waiting.js";
import type { Host } from "../workflow/host.js";
import type { Observer } from "./observer.js";

/** Lets a run's request outlast an outage for as long as the run does. */
export async function keepTrying<T>(call: () => Promise<T>, host: Host, observer: Observer, waitsForRoom = true): Promise<T> {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (isLoss(error)) observer.lose(messageOf(error));
      if (hasCode(error, "read_only", "quota_exceeded")) observer.lacksRoom(error as JobboardError);
      if (!isTransient(error) && !(waitsForRoom && hasCode(error, "read_only"))) throw error;
      if (host.abortReason) throw host.abortReason;
      await pause(backoff(5));
    }
  }
}
