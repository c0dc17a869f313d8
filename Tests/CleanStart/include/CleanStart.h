// Nothing to call: clean_start.c runs by itself. SwiftPM requires a header for each C target.
