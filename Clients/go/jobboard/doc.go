// Package jobboard posts and runs the jobs of a jobboard cluster, a replicated job queue.
//
// A [Task] declares a kind of job. A [Client] posts its jobs and reads their results, and a [Worker] runs them with the
// handler that [Task.Handle] has set. A job runs at least once, so make its effects safe to repeat.
// With [Task.HandleBatch], one call of a handler serves many jobs.
//
// In a handler, [Step], [Sleep], [WaitFor], [Call], [First] and [Parallel] make a workflow that survives its worker.
// [ContinueWith] starts it again, and [HasVersion] lets its code change while jobs wait.
// [StepWith] gives a step its own retries, and [Worker.Check] tries new code on the jobs that wait.
// [ReportProgress], [SaveCheckpoint], [FollowUp] and [Parents] also take the handler's context.
//
// A handler streams values with [Emit], and keeps a log with [NewLogHandler]; [Client.Follow] and [Client.Logs] read them.
// [Client.Ask] sends a request, which the handler takes with [NextRequest]. [Client.PostWithSignal] and [Client.PostAndAsk]
// also start the job if none holds the key. These need a cluster of format 7.
//
// Values travel as JSON, by the rules of [encoding/json], with four exceptions. HTML is not escaped, a string that is not UTF-8
// is refused, and a number in an interface is decoded as an [encoding/json.Number], so that it keeps its digits. A struct that
// has content but no exported field, such as most errors, is refused too. Only a step may return one, and gets it back empty.
//
// A cluster that is older than format 6 gives [ErrUnsupported].
package jobboard
