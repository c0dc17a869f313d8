// Linked into the packaged program, so that it runs with glibc 2.34 (RHEL 9).
//
// swift-numerics, an indirect dependency, refers to these two functions, of which glibc 2.35 has new versions. Nothing else
// needs more than 2.34. Compile with -fno-builtin, or the compiler may turn each into a call of itself.
#include <math.h>

__attribute__((visibility("hidden"))) double hypot(double x, double y) { return (double)hypotl(x, y); }

__attribute__((visibility("hidden"))) float hypotf(float x, float y) { return (float)hypotl(x, y); }
