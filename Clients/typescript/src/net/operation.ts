import { JobboardError, withOutcome } from "../values/error.js";
import { onAbort } from "../values/waiting.js";
import type { WireOutcome } from "./wire.js";

/** What a second application of an operation would do, from the least harm to the most. */
export enum Repeat {
  /** Nothing, since its fence or its session prevents that. */
  Fenced,
  /** Nothing while the cluster remembers the job's uuid. */
  Recognised,
  /** A post with a key may succeed without an effect. The cluster keeps such an answer only under an idempotency key. */
  Keyed,
  /** Like `Keyed`, but it would also change the key's holder again. */
  KeyedHarmful,
  Harmful,
}

/** One of the two is called, once. They must not throw. */
export interface Receiver {
  resolve(outcome: WireOutcome): void;
  reject(error: unknown): void;
}

/** One caller's part of an exchange. */
export class Operation {
  /** When its timeout began. */
  since = Infinity;
  /** How often it was refused for now. */
  refusals = 0;
  /** It may have taken effect in a way that the cluster wouldn't recognise. */
  wasRepeated = false;
  isAlone = false;
  /** Called if its caller gives up while it is being sent. */
  onLeave: (() => void) | undefined;

  /** `receiver` becomes undefined when its caller gives up. */
  constructor(
    readonly text: string,
    readonly repeat: Repeat,
    public receiver: Receiver | undefined,
  ) {}

  get mayRepeat(): boolean {
    return !this.wasRepeated || this.repeat < Repeat.KeyedHarmful;
  }

  fail(error: unknown): void {
    this.receiver?.reject(this.wasRepeated && error instanceof JobboardError ? withOutcome(error, "unknown") : error);
  }

  /** Lets the caller leave. The request goes on for the others that share it. */
  watch(signal: AbortSignal): void {
    const { receiver } = this;
    const leave = () => {
      this.receiver?.reject(signal.reason);
      this.onLeave?.();
    };
    const stopListening = onAbort(signal, leave);
    const settled = () => {
      stopListening();
      this.receiver = undefined;
      return receiver;
    };
    this.receiver = { resolve: (outcome) => settled()?.resolve(outcome), reject: (error) => settled()?.reject(error) };
    if (signal.aborted) leave();
  }
}
