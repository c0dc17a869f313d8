// A workflow's handler starts from the top in every run, so what it posts outside a step would be posted again.

import { Suspended } from "../errors.js";
import { invalid, type JobboardError } from "../values/error.js";
import { hasSteps } from "../workflow/core/claimed-job.js";
import { misuse } from "../workflow/core/step-errors.js";
import type { Host } from "../workflow/host.js";
import type { Workflow } from "../workflow/workflow.js";
import type { Write } from "../writes.js";

/** A checkpoint counts only in a run that emits outside steps: a later run may or may not pass the code before it. */
export type Effect = Exclude<Write, "other"> | "checkpoint";

const REMEDIES = {
  post: 'post it in a step, as in run.step("mail", () => mail.post(…)), or use run.followUp',
  signal: 'send it in a step, as in run.step("notify", () => job.signal(…)), or from a job of run.followUp',
};

export const outsideStep = (write: Effect): JobboardError =>
  write === "checkpoint"
    ? invalid("a job with steps can't both emit and save a checkpoint outside steps; emit in a step")
    : invalid(`a ${write} outside a step would be repeated by each run; ${REMEDIES[write]}`);

/** What a handler does outside steps, which only a plain task may. */
export class Effects {
  /** No step may follow it. */
  last: Effect | undefined;
  readonly #host: Host & { workflow: Workflow };
  /** It doesn't create the workflow. */
  readonly #steps: () => Workflow | undefined;
  #hasSavedCheckpoint = false;

  constructor(host: Host & { workflow: Workflow }, steps: () => Workflow | undefined) {
    this.#host = host;
    this.#steps = steps;
  }

  /** Refuses it for a workflow, and notes it for a plain task. */
  check(write: Write | Effect): void {
    const [host, steps] = [this.#host, this.#steps()];
    const isOver = host.isPastHandler && !(host.abortReason instanceof Suspended);
    if (write === "other" || isOver || steps?.steps.isCalledByStep) return;
    if (!steps?.hasAsked && !hasSteps(host.claimed)) {
      this.last = write;
      return;
    }
    const refusal = misuse(outsideStep(write));
    const { workflow } = host;
    if (write === "checkpoint") void workflow.hold(refusal.message);
    else if (workflow.replay.journal.lacksErrors) {
      void workflow.hold(`${refusal.message}. Skip that step for this job with run.version`);
    }
    throw refusal;
  }

  /** For one outside steps. */
  beforeValue(): void {
    if (this.#hasSavedCheckpoint) this.check("checkpoint");
  }

  /** Returns whether the values outside steps become final. After a checkpoint inside a step, the next run repeats their code. */
  beforeCheckpoint(): boolean {
    const steps = this.#steps();
    if (steps?.steps.caller?.step) return false;
    this.#hasSavedCheckpoint = true;
    if (!steps?.replay.hasCounts) return false;
    this.check("checkpoint");
    steps.replay.restartCounts();
    return true;
  }
}
