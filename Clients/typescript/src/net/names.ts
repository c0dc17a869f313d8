import dns, { type LookupAddress, type LookupOptions } from "node:dns";
import { after } from "../values/time.js";

/** How long a look-up may take before the addresses that the name last had are used. */
export const LOOKUP_TIME = 100;

/** The silent addresses that are remembered. */
const MAX_SILENT = 64;

type Callback = (error: Error | null, address: string | LookupAddress[], family?: number) => void;

/** Looks up host names. Node does that in its thread pool, which handlers may fill for longer than a session lasts. */
export class Names {
  /** What each name last had. */
  readonly known = new Map<string, LookupAddress[]>();
  /** The look-up in flight for each name. It settles with its error, or with none once it is late and can be done without. */
  readonly #pending = new Map<string, Promise<Error | null>>();

  /** The addresses that have left a request unanswered. The latest is last. */
  #silent: string[] = [];

  /** A frozen node's machine still accepts connections, so new ones must try the name's other addresses first. */
  avoid(address: string | undefined): void {
    if (address) this.#silent = [...this.#silent.filter((each) => each !== address), address].slice(-MAX_SILENT);
  }

  /** For the option of `net.connect`. */
  readonly lookup = (host: string, options: LookupOptions, callback: Callback): void => {
    const pending = this.#pending.get(host) ?? this.#refresh(host, options);
    this.#pending.set(host, pending);
    void pending.then((error) => {
      const rank = ({ address }: LookupAddress) => this.#silent.indexOf(address);
      const addresses = this.known.get(host);
      if (!addresses?.[0]) callback(error, []);
      else if (options.all)
        callback(
          null,
          [...addresses].sort((a, b) => rank(a) - rank(b)),
        );
      else callback(null, addresses[0].address, addresses[0].family);
    });
  };

  #refresh(host: string, options: LookupOptions): Promise<Error | null> {
    return new Promise((resolve) => {
      const cancelTimer = this.known.has(host) ? after(LOOKUP_TIME, () => resolve(null)) : undefined;
      dns.lookup(host, { ...options, all: true }, (error, addresses) => {
        cancelTimer?.();
        if (!error) this.known.set(host, addresses);
        resolve(error);
        queueMicrotask(() => this.#pending.delete(host));
      });
    });
  }
}
