import { invalid } from "../values/error.js";
import { shown } from "../values/text.js";
import type { Pin } from "./history.js";

const DEFAULT_PORT = 7301;
/** A node that has owed an answer for this long is passed over. */
const OVERDUE = 500;
/** Calls take no shortcut to a leader for this long after it has failed, and avoid a sick node. */
const COOLDOWN = 10_000;
/** The id of an address that has answered for several nodes, as a load balancer does. */
const SEVERAL = "";

function parseUrl(text: string, needForTls: string | undefined): string {
  if (text.includes("@")) throw invalid("a node's URL must not contain a user name or password");
  const scheme = needForTls ? "https" : "http";
  const hasScheme = text.includes("://");
  let url: URL | undefined;
  try {
    url = new URL(hasScheme ? text : `${scheme}://${text}`);
  } catch {
    // Refused below.
  }
  // `URL` would take a port alone for an IP address, and the scheme in "http//host" for a host.
  const lacksHost = /^(\w+:\/\/)?\d+(\/|$)|^https?:?\/(?!\/)|^https?\/\//i.test(text);
  if (!url || lacksHost || !/^https?:$/.test(url.protocol) || !/^[!-~]+$/.test(text) || /[?#]|jbt_/.test(text)) {
    throw invalid(`${shown(text)} is not a node's URL; write it like ${scheme}://host:${DEFAULT_PORT}`);
  }
  if (!hasScheme && !/^[^/]*:\d+(\/|$)/.test(text)) url.port = String(DEFAULT_PORT);
  if (needForTls && url.protocol !== "https:") {
    throw invalid(`${needForTls}, so the URL must start with https://, unlike ${url.origin}`);
  }
  return url.origin + url.pathname.replace(/\/+$/, "");
}

export function parseUrls(given: string | readonly string[] | undefined, needForTls: string | undefined): string[] {
  const texts = [given ?? `127.0.0.1:${DEFAULT_PORT}`].flat().flatMap((item) => String(item).split(","));
  const urls = texts.map((text) => text.trim()).flatMap((text) => (text ? [parseUrl(text, needForTls)] : []));
  if (urls.length === 0) throw invalid("at least one node's URL is required");
  return [...new Set(urls)];
}

interface Address {
  readonly url: string;
  id?: string;
  /** Since when it has left a request unanswered, and when it last failed. Infinite if it hasn't. */
  owesSince: number;
  failedAt: number;
  /** When it last said that it is sick. */
  sickAt: number;
  /** It hasn't answered since it failed. */
  isSuspect: boolean;
}

/** Chooses the address for each attempt. It stays with one until that fails, but prefers the leader's, which saves a hop. */
export class Nodes {
  readonly urls: readonly string[];
  current: string;
  readonly #addresses = new Map<string, Address>();
  readonly #pin: Pin;
  #leader: string | undefined;

  constructor(urls: readonly string[], pin: Pin) {
    this.urls = urls;
    this.current = urls[0] as string;
    this.#pin = pin;
    for (const url of urls)
      this.#addresses.set(url, { url, owesSince: Infinity, failedAt: -Infinity, sickAt: -Infinity, isSuspect: false });
  }

  #at(url: string): Address {
    return this.#addresses.get(url) as Address;
  }

  #isSound({ url, isSuspect, owesSince, sickAt }: Address, now: number): boolean {
    return !isSuspect && now - owesSince < OVERDUE && now - sickAt > COOLDOWN && !this.#pin.strangers.has(url);
  }

  /** The leader's address, if it is known and has served well. */
  shortcut(now: number): string | undefined {
    for (const address of this.#leader ? this.#addresses.values() : []) {
      if (address.id === this.#leader && this.#isSound(address, now) && now - address.failedAt > COOLDOWN) return address.url;
    }
    return undefined;
  }

  /** Whether asking all addresses might find the leader's. */
  get mayHideLeader(): boolean {
    const addresses = [...this.#addresses.values()].filter((each) => !this.#pin.strangers.has(each.url));
    const isUnknown = (each: Address) => each.id === undefined || each.isSuspect;
    return addresses.some(isUnknown) && !addresses.some((each) => each.id === this.#leader && !each.isSuspect);
  }

  /** The current address if it is sound, or else another sound one, or the one that failed longest ago. */
  usual(now: number): string {
    if (this.urls.length === 1 || this.#isSound(this.#at(this.current), now)) return this.current;
    const own = [...this.#addresses.values()].filter((each) => !this.#pin.strangers.has(each.url));
    const lastMiss = (each: Address) => {
      if (this.#isSound(each, now)) return -Infinity;
      if (each.isSuspect) return Math.max(each.failedAt, 0);
      // A sick node that answers is better than one that has just failed.
      return now - each.owesSince < OVERDUE ? now - COOLDOWN : now;
    };
    if (own.length) this.current = own.reduce((best, each) => (lastMiss(each) < lastMiss(best) ? each : best)).url;
    return this.current;
  }

  /** For a call that has failed at `url`. Strangers get their turn too, since the cluster may have been restored there. */
  next(url: string, now: number): string {
    const next = this.urls[(this.urls.indexOf(url) + 1) % this.urls.length] as string;
    if (now - this.#at(next).sickAt > COOLDOWN) return next;
    return this.urls.find((other) => this.#isSound(this.#at(other), now)) ?? next;
  }

  /** For a copy of a silent attempt: of the addresses that have got the fewest, the next sound one, or else the next. */
  forCopy(tried: readonly string[], now: number): string {
    const start = this.urls.indexOf(tried[0] as string) + 1;
    const rank = (url: string) => 2 * tried.filter((each) => each === url).length + (this.#isSound(this.#at(url), now) ? 0 : 1);
    const order = [...this.urls.slice(start), ...this.urls.slice(0, start)];
    return order.reduce((best, url) => (rank(url) < rank(best) ? url : best));
  }

  /** Calls pass it over until it answers. */
  silent(url: string): void {
    this.#at(url).owesSince = -Infinity;
  }

  sick(url: string, now: number): void {
    this.#at(url).sickAt = now;
  }

  /** A copy was answered first. */
  overtaken(silent: string, winner: string, now: number): void {
    if (silent !== winner) this.failed(silent, now);
    this.current = winner;
  }

  asked(url: string, now: number): void {
    const address = this.#at(url);
    address.owesSince = Math.min(address.owesSince, now);
  }

  answered(url: string, id: string | undefined, leader: string | undefined): void {
    const address = this.#at(url);
    address.owesSince = Infinity;
    address.isSuspect = false;
    if (id !== undefined) address.id = (address.id ?? id) === id ? id : SEVERAL;
    if (this.#pin.strangers.has(url)) return;
    this.#leader = leader ?? this.#leader;
    if (this.#at(this.current).isSuspect) this.current = url;
  }

  /** A caller has given up. If the node has kept it waiting, its next try should go elsewhere. */
  abandoned(url: string, now: number): void {
    const address = this.#at(url);
    if (now - address.owesSince > OVERDUE / 10) this.failed(url, now);
    else address.owesSince = Infinity;
  }

  failed(url: string, now: number): void {
    Object.assign(this.#at(url), { failedAt: now, isSuspect: true, owesSince: Infinity });
  }
}
