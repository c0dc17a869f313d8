// Everything that the library infers from what programs don't think of as input. Released programs rely on these guesses, so
// they stay as they are. Never add or extend one: take an option, or give a clear error.
//
//   the guess            reads                            a program avoids it with
//   StepRaces            a stack trace                    a time limit inside the step, instead of `Promise.race`
//   WaitRaces            a stack trace                    `run.first`
//   hasTimestamp/Today   the look of a schema's output    `schemaOutput`, and ids and times that are made in a step
//   canCopy              the source of a class            `schemaOutput: "fresh"`
//   isPlainPost          the digits of a job's id         `waitForNewerWorker`
//   MARK                 a tab in JSON                    its own `maxFailures`

export { MARK, MARK_KEY, refusesMark, unmarked } from "./default-mark.js";
export { canCopy, hasTimestamp, hasToday } from "./looks.js";
export { isPlainPost } from "./plain-posts.js";
export { StepRaces, WaitRaces } from "./races.js";
