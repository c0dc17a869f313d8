/**
 * A larger body is sent with `Expect: 100-continue`. Buffers hide how far an upload has got, so that interim answer is the
 * only sign of a live node.
 */
const LARGE_BODY = 64 << 10;
/** In bytes per millisecond. A slower upload is suspect. */
const MODEST_UPLOAD = 200;
/** In bytes per millisecond. A slower transfer is given up. */
const SLOWEST_UPLOAD = 64;
const SLOWEST_DOWNLOAD = 8;

/** Judges an attempt by the bytes that have moved. */
export class Progress {
  /** The bytes of the body. */
  size = 0;
  /** The most bytes of large bodies that have shared the link with it, including its own. */
  backlog = 0;
  /** It was sent with `Expect`; and a live node is known to ask for the body at once. */
  expects = false;
  owesInterim = false;
  /** When the node asked for a large body, and when its answer began. */
  acceptedAt: number | undefined;
  firstByte: number | undefined;
  /** For how long the answer has been arriving, but no longer than it would have at the lowest rate. */
  #arriving = 0;
  #received = 0;

  /**
   * `wait`: how long the node was asked to wait. `limit`: how long it may be silent after that. `overtime` is added to the limit
   * until the answer begins.
   */
  constructor(
    readonly began: number,
    readonly wait: number,
    readonly limit: number,
    readonly overtime = 0,
  ) {}

  get isLarge(): boolean {
    return this.size > LARGE_BODY;
  }

  get isFlowing(): boolean {
    return (this.acceptedAt ?? this.firstByte) !== undefined;
  }

  receive(bytes: number, now: number): void {
    this.firstByte ??= now;
    this.#received += bytes;
    this.#arriving = Math.min(now - this.firstByte, this.#received / SLOWEST_DOWNLOAD);
  }

  /** When the attempt is given up, unless more bytes arrive. */
  get deadline(): number {
    if (this.firstByte !== undefined) return this.firstByte + this.#arriving + this.limit;
    if (this.acceptedAt !== undefined) return this.acceptedAt + this.backlog / SLOWEST_UPLOAD + this.limit;
    return this.began + this.wait + this.overtime + this.limit;
  }

  /** When a copy is due. `lastRate` is that of the last large upload. */
  suspectFrom(threshold: number, lastRate = 0): number {
    const rate = Math.max(lastRate / 4, MODEST_UPLOAD);
    // A copy would have to fetch the whole answer again.
    if (this.firstByte !== undefined) return this.deadline;
    if (this.acceptedAt !== undefined) return this.acceptedAt + this.backlog / rate + threshold;
    return this.began + this.wait + (this.owesInterim ? 0 : this.size / rate) + threshold;
  }

  /** The time of a failed attempt that doesn't count towards the call's timeout: its wait and its transfer. */
  excused(now: number): number {
    const upload = this.acceptedAt === undefined ? 0 : this.backlog / MODEST_UPLOAD;
    return Math.min(this.wait + this.overtime + upload + this.#arriving, now - this.began);
  }
}
