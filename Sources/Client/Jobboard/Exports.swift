// `Job`, `NewJob`, `JobboardError` and the like are part of this library's API: `import Jobboard` gives them, too.
@_exported public import BoardRules
