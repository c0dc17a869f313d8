import { invalid } from "./values/error.js";

/** A validator of Zod, Valibot, ArkType or any other library that implements https://standardschema.dev. */
export interface StandardSchema<Input = unknown, Output = Input> {
  readonly "~standard": {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => Validation<Output> | Promise<Validation<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

/** What a `StandardSchema` says of a value. */
export type Validation<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | {
      readonly issues: readonly {
        readonly message: string;
        readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
      }[];
    };

/** @internal The value that a schema makes of some details. It is a promise only if the schema is asynchronous. */
export function validated(schema: StandardSchema<unknown, unknown>, details: unknown, name: string): unknown {
  const read = (result: Validation<unknown>) => {
    if (!result.issues) return result.value;
    const problems = result.issues.slice(0, 5).map(({ message, path = [] }) => {
      const keys = Array.from(path, (part) => String(typeof part === "object" ? part.key : part));
      return keys.length ? `${keys.join(".")}: ${message}` : message;
    });
    throw invalid(`the details don't fit ${name}: ${problems.join("; ")}`);
  };
  const result = schema["~standard"].validate(details);
  return result instanceof Promise ? result.then(read) : read(result);
}
