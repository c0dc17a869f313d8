// What the manual's code blocks take for granted. Scripts/check-typescript compiles those.

import type { App, Run, StandardSchema, Task } from "jobboard";

declare global {
  const app: App;
  const run: Run;
  const files: string[];
  const Delivery: StandardSchema<{ day: string }, { day: Date }>;
  const resize: Task<{ file: string; width: number }, string>;
  const pack: Task<{ item: string }, null>;
  const printLabel: Task<{ receipt: string }, string>;
  const backup: Task<{ database: string }, null>;
  class CardDeclined extends Error {}
  function charge(id: number, signal: AbortSignal): Promise<{ receipt: string }>;
  function sendInvoice(id: number): Promise<void>;
  function sendMail(address: string, text: string): Promise<void>;
  function fetch(url: string, options: { signal: AbortSignal }): Promise<{ status: number; text(): Promise<string> }>;
}
