// A handler's side of `ask`. An answer is a step, so it is given once, and every later run finds it.

import type { JobRequest } from "../run.js";
import { digestOfText } from "../values/digest.js";
import { invalid, withFinalErrors } from "../values/error.js";
import { encode, members, parseJson, SIGNAL_BYTES } from "../values/json.js";
import { byteLength, cut, shown } from "../values/text.js";
import type { Replay } from "./core/replay.js";
import type { RecordedStep } from "./core/steps.js";
import { OpenStep } from "./open-step.js";
import type { StepRunner } from "./step-runner.js";

/** What requests need of their workflow. */
interface Steps {
  readonly replay: Replay;
  readonly steps: StepRunner;
  open(step: OpenStep, work: () => unknown): Promise<unknown>;
  tracked<T>(outcome: Promise<T>): Promise<T>;
}

function answerName(wait: string): string {
  const name = `$answer:${wait}`;
  return byteLength(name) <= 255 ? name : `${cut(name, 200)}:${digestOfText(wait)}`;
}

export class Requests {
  readonly #workflow: Steps;
  /** How many of each name the handler has got. */
  readonly #counts = new Map<string, number>();

  constructor(workflow: Steps) {
    this.#workflow = workflow;
  }

  /** The request of a wait that has taken a signal. */
  next(name: string, wait: RecordedStep): JobRequest {
    const number = (this.#counts.get(name) ?? 0) + 1;
    this.#counts.set(name, number);
    const answer = (refuses?: true) => (value: unknown) => this.#workflow.tracked(this.#answer(wait, value, refuses));
    return { value: wait.value, number, answer: answer(), refuse: answer(true) };
  }

  async #answer(wait: RecordedStep, given: unknown, refuses: true | undefined): Promise<void> {
    const { replay, steps } = this.#workflow;
    const name = answerName(wait.name);
    const text = withFinalErrors(() => {
      if (replay.journal.isUsed(name))
        throw invalid(`the request of the wait ${shown(wait.name)} is already answered or refused`);
      if (refuses && typeof given !== "string") throw invalid(`the reason of a refusal must be a string; got ${shown(given)}`);
      return encode(given, refuses ? "the reason" : "the answer", SIGNAL_BYTES);
    });
    if (wait.request)
      await this.#workflow.open(new OpenStep(name, members({ answers: wait.request, refuses })), () => parseJson(text));
    else {
      // No asker is waiting, but the handler's mistakes must be the same.
      replay.journal.used.add(name);
      steps.enclosing?.encloses(name);
    }
  }
}
