#ifndef JOBBOARD_CRASH_H
#define JOBBOARD_CRASH_H

/// Installs signal handlers that shut down all connections when this process crashes, and then print a line on standard error.
/// The Swift runtime may need seconds for a backtrace, and the system for a core dump. Without the handlers, the sockets would
/// stay open for that time, and peers would take the crashed process for a slow one.
void jobboard_close_sockets_on_crash(void);

#endif
