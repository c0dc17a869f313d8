// Swift's Glibc module lacks malloc_trim.
#include <malloc.h>
