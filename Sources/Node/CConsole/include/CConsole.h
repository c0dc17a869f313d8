#ifndef CCONSOLE_H
#define CCONSOLE_H

#include <stddef.h>

/// A file of the web console, as it is served.
struct jobboard_console_file {
    const char *name;
    const unsigned char *bytes;
    size_t count;
};

/// All files; `count` is set to their number.
const struct jobboard_console_file *jobboard_console_files(size_t *count);

#endif
