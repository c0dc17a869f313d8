import { hasCode } from "../values/error.js";
import { encode, parseJson } from "../values/json.js";
import { type Checkpointed, ownValue, schemaStep, withMisfit, withSchemaStep, withValue } from "./core/checkpoint.js";
import { newStep, recordMembers } from "./core/steps.js";
import type { Host } from "./host.js";

/** Saves a run's checkpoint. Each save replaces all of it, so they are made one after the other. */
export class CheckpointWriter {
  readonly #host: Host;
  /** As the last save has left it. */
  #job: Checkpointed;
  #saving: Promise<void> | undefined;

  constructor(host: Host) {
    this.#host = host;
    this.#job = host.claimed;
  }

  /** The task's own. */
  get value(): unknown {
    return ownValue(this.#job);
  }

  saveValue(value: unknown): Promise<void> {
    // The next run goes on from here, and won't emit the earlier values again.
    const output = this.#host.finalizeOutput();
    return this.#inTurn(async () => {
      if (output) await output;
      try {
        await this.#save(withValue(this.#job, value), true);
      } catch (error) {
        // All the room is the task's.
        const step = hasCode(error, "too_large") && schemaStep(this.#job);
        if (!step) throw error;
        await this.#record(...step, true);
        await this.#save(withValue(this.#job, value), true);
      }
    });
  }

  /** It goes into the checkpoint if it fits, since that is dropped when the job is complete, and is in no list of steps. */
  saveSchemaStep(name: string, value: unknown): Promise<void> {
    return this.#inTurn(async () => {
      try {
        await this.#save(withSchemaStep(this.#job, name, value), false);
      } catch (error) {
        if (!hasCode(error, "too_large")) throw error;
        await this.#record(name, value, false);
      }
    });
  }

  saveMisfit(count: number, claims: number): Promise<void> {
    return this.#inTurn(() => this.#save(withMisfit(this.#job, count, claims), false));
  }

  #inTurn(save: () => Promise<void>): Promise<void> {
    this.#saving = this.#saving ? this.#saving.then(save, save) : save();
    return this.#saving;
  }

  async #save(text: string, waitsForRoom: boolean): Promise<void> {
    await this.#host.write("extend", `,"checkpoint":${text}`, waitsForRoom);
    this.#job = { checkpoint: parseJson(text), steps: this.#job.steps };
  }

  async #record(name: string, value: unknown, waitsForRoom: boolean): Promise<void> {
    const step = newStep(name, "value", `,"value":${encode(value, "it")}`);
    await this.#host.write("record", recordMembers([step], this.#host.claimed.board), waitsForRoom);
    this.#job = { checkpoint: this.#job.checkpoint, steps: [...(this.#job.steps ?? []), { name, state: "done" }] };
  }
}
