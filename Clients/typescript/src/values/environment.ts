import process from "node:process";

/** Deno may not be allowed to read the environment. */
export function variable(name: string): string | undefined {
  try {
    return process.env[name]?.trim() || undefined;
  } catch {
    return undefined;
  }
}

export const defaultBoard = (): string => variable("JOBBOARD_BOARD") ?? "default";
