#ifndef JOBBOARD_WIDTH_H
#define JOBBOARD_WIDTH_H

#include <stdint.h>

/// How many columns of a terminal a Unicode scalar takes: 0 to 2, or -1 if the C library does not know it. Does not depend on the
/// user's locale.
int jobboard_scalar_width(uint32_t scalar);

#endif
