/// An error that the user fixes in the command line or in a file that it names. Its description is one line.
package protocol UsageError: Error, CustomStringConvertible {}
