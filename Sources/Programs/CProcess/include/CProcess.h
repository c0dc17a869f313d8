#ifndef CPROCESS_H
#define CPROCESS_H

#include <stdbool.h>
#include <sys/types.h>

#include "crash.h"
#include "width.h"

/// Describes a process to start. Paths, arguments and environment are passed to the system unchanged, in any encoding.
struct jobboard_process {
    const char *path;
    char *const *arguments;
    char *const *environment;
    /// The descriptors that become 0, 1 and 2 in the new process; -1 to share the caller's. It inherits no others.
    int streams[3];
    /// The process is killed when the thread that started it ends, and so at the latest when the caller's process ends.
    bool dies_with_thread;
    /// The process ignores SIGHUP. All other signals have their default action.
    bool ignores_hangup;
    /// The process joins the caller's process group instead of getting its own.
    bool stays_in_group;
};

/// Not swift-subprocess: on Linux it has no signal for the death of the parent, and no hook before `execve` to ask for one.
///
/// Starts a process in a process group of its own. Returns 0, or the error number of the call that failed, including `execve`; no
/// process is left then.
int jobboard_process_start(const struct jobboard_process *process, pid_t *pid);

/// A descriptor that becomes readable when the process has ended; -1 if the system does not support this.
int jobboard_process_descriptor(pid_t pid);

/// Makes the calling process the parent of its descendants whose own parent has ended.
void jobboard_adopt_orphans(void);

/// Creates a pipe that other processes don't inherit, with the reading end first. Returns 0 or the error number.
int jobboard_pipe(int ends[2]);

/// Creates a file in memory that other processes don't inherit. Returns its descriptor, or -1.
int jobboard_memory_file(void);

/// Whether the program was started with file capabilities, setuid or setgid.
bool jobboard_is_privileged(void);

/// The environment of the calling process, without conversion.
char **jobboard_environment(void);

#endif
