// The parts of commands that people paste from messages.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { restoreAdvice } from "#internal/workflow/core/unrecorded-errors.js";

test("a shell reads a step's name from the visible text of a hint", () => {
  const hidden = ["-\u200b'%s\\n!", "a\u00a01", "\u202e\ufe0f\u{1f600}", "\u3164"];
  for (const name of ["card", "a-$(echo b)`echo c`", "Ann's é", "a[0]#2", "-x", "long ".repeat(50), ...hidden]) {
    const option = /--from-step.*(?= or --afresh$)/.exec(restoreAdvice(name))?.[0] ?? "";
    assert.match(option, /^[ -~é]+$/);
    const words = execFileSync("sh", ["-c", `printf '%s|' ${option}`], { encoding: "utf8" });
    assert.equal(words, `--from-step${name.startsWith("-") ? "=" : "|"}${name}|`);
  }
});
