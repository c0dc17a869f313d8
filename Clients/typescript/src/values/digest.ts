import { createHash } from "node:crypto";

/** The short hash that all libraries use to recognise a child, a step or some details. */
export const digestOfText = (text: string): string => createHash("sha256").update(text).digest("hex").slice(0, 16);
