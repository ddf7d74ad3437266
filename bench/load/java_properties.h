/* java_properties.h - reads a file in the format of java.util.Properties, which YCSB uses.
 *
 * A name is followed by '=', ':' or white space, and then by its value. A line that begins with '#'
 * or '!' is a comment, and a backslash at the end of any other line continues it on the next. Lines
 * end in LF, CRLF or CR. Escape sequences are decoded, but a character outside of printable ASCII
 * that is written as \uXXXX becomes '?', since no workload has a use for one. Unlike Java, this
 * reader skips a byte order mark. */
#ifndef SHERD_BENCH_LOAD_JAVA_PROPERTIES_H
#define SHERD_BENCH_LOAD_JAVA_PROPERTIES_H

/* Takes one property, which began on `line`. It may change the texts, and must not keep them.
 * Returns 0 to go on, or an exit code. */
typedef int bench_property_fn(void *context, unsigned line, char *name, char *value);

/* Calls `take` for each property of the file. Returns 0, or an exit code after a report. */
int bench_java_properties_read(const char *path, bench_property_fn *take, void *context);

#endif
