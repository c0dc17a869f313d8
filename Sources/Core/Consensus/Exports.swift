// The API of this module is written in these types.
@_exported public import Primitives
