export { App, type HandlesOf } from "./app.js";
export type { CheckOptions, Finding } from "./check.js";
export { type ErrorCode, JobboardError, type Outcome, Reject, Retry, Suspended } from "./errors.js";
export type { JobHandle } from "./handle.js";
export type { JobLogger, LogLine } from "./log.js";
export type {
  CountQuery,
  GroupOptions,
  GroupPauseOptions,
  GroupPolicy,
  PauseOptions,
  PolicyOptions,
  Rate,
  RestoreOptions,
  ResumeOptions,
} from "./management.js";
export type {
  BoardEvent,
  Book,
  EventKind,
  Job,
  JobLink,
  JobState,
  JobTemplate,
  LostRange,
  Priority,
  Schedule,
  SearchProgress,
  Step,
  Stored,
} from "./models.js";
export type { NewJob } from "./new-job.js";
export type {
  AppOptions,
  AskOptions,
  BatchTaskOptions,
  BoardOptions,
  CallOptions,
  JobOptions,
  JobQuery,
  KeyedTaskOptions,
  Logger,
  RepeatOptions,
  ScheduleOptions,
  TaskConfig,
  TaskOptions,
  WatchOptions,
  WorkOptions,
} from "./options.js";
export type { FollowOptions, JobOutput, OutputDrop, OutputEnd, OutputEntry, OutputValue, OutputVoid } from "./output.js";
export type {
  Batch,
  BatchHandler,
  BatchMiddleware,
  BatchOutcomes,
  BatchResult,
  Handler,
  JobRequest,
  Middleware,
  ResultsOf,
  Run,
  StepAttempt,
  StepMiddleware,
  StepOptions,
  WaitOptions,
} from "./run.js";
export type { StandardSchema } from "./schema.js";
export type { Task } from "./task.js";
export { type Duration, toMilliseconds } from "./values/durations.js";
export { parseJson, stringifyJson } from "./values/json.js";
export { type ChildOptions, Wait, type Winner } from "./wait.js";
