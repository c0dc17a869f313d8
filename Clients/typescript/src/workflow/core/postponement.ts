/**
 * A wait ends within a run while another branch's step is open. So 45 branches that each sleep and then send a mail can keep one
 * run going until its time limit, although no step is slow. Late in such a run, new steps are left to the next one: the open
 * steps end, and the job is suspended and wakes at once, with a new time limit.
 */
export class Postponement {
  /** A step whose wait has ended within this run. A job that is suspended for it wakes at once. */
  #woken: string | undefined;
  /** The running steps that began before that. They would keep the run going anyway, and may need the new steps. */
  readonly #early = new Set<string>();
  #hasSteps = false;
  #isOver = false;

  /** The step to suspend the job for, if any steps are postponed. */
  get wakeUp(): string | undefined {
    return this.#hasSteps ? this.#woken : undefined;
  }

  /** Whether a new step must wait for the next run. */
  takes(name: string, isLate: boolean): boolean {
    if (this.#woken === undefined) this.#early.add(name);
    const isPostponed = isLate && !this.#isOver && this.#early.size === 0;
    this.#hasSteps ||= isPostponed;
    return isPostponed;
  }

  stepEnded(name: string): void {
    this.#early.delete(name);
  }

  waitEnded(name: string | undefined): void {
    this.#woken ??= name;
  }

  /** The postponed steps run after all. */
  release(): void {
    this.#hasSteps = false;
  }

  /** No later step is postponed. */
  end(): void {
    this.#isOver = true;
  }
}
