// A process may have several copies of this package: its ESM and its CommonJS build, or different versions. They use each
// other's errors, tasks and jobs, so later versions must keep these symbols, and the members that are read across copies.

/** Makes `instanceof` true for the instances of every copy of a class. A subclass keeps the usual meaning. */
export function shareClass(shared: { prototype: object }, name: string): void {
  const mark = Symbol.for(`jobboard.${name}`);
  Object.defineProperty(shared.prototype, mark, { value: true });
  Object.defineProperty(shared, Symbol.hasInstance, {
    value(this: object, given: unknown): boolean {
      if (this !== shared) return Function.prototype[Symbol.hasInstance].call(this, given);
      // The prototype is asked, since a mock or a proxy may claim to have every property.
      return typeof given === "object" && given !== null && Object.getPrototypeOf(given)?.[mark] === true;
    },
  });
}

/** The same value in every copy. */
export function shared<Value>(name: string, make: () => Value): Value {
  const holder = globalThis as Record<symbol, Value | undefined>;
  const key = Symbol.for(`jobboard.${name}`);
  const value = holder[key] ?? make();
  // If the global object is frozen, each copy has its own.
  Reflect.defineProperty(holder, key, { value });
  return value;
}
