import type { WireJob } from "../net/wire.js";

/** A job in the answer to a claim. Unless it is `partial` or `gone`, these fields are set. */
export interface ClaimedJob extends WireJob {
  name: string;
  fence: number;
  claims: number;
  failures: number;
}
