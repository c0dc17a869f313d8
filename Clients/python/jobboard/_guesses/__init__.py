"""Infers what a program means from things that it doesn't think of as input: its source, its frames, or a uuid's digits.

Released programs depend on these answers, so they stay as they are. Never add or refine one: take an option, or raise an error.
Each function only answers a question. Its caller decides what follows, and imports its module, never its private names.

| module | question | explicit form |
|---|---|---|
| `definitions` | Is a task defined again, or is it a second one? | a `name` for each |
| `plain_posts` | Has any task checked a job's details? | posting through the task |
| `coroutines` | Can another coroutine go on? | `afirst`, `acall_all` |
| `threads` | Can another thread go on, or does it need a lock? | `first`, `call_all`; but every wait looks for threads |
| `startup` | Does Django's startup hold what a worker process needs? | `--keep-django`, `--drop-django` |
| `tracebacks` | Has the task given up a step or a child? | none |
"""
