// The library as it was released in 8e58e42: today's `Jobboard`, plus deprecated forms of whatever has changed since.
//
// Some members kept their name and changed their type or behaviour. A file that imports only this module sees the old form,
// because a module's declarations shadow those it re-exports. In a file that also imports `Jobboard`, `@_disfavoredOverload`
// selects the new form unless the context needs the old one.
@_exported public import Jobboard
