"""Works on a stored program in the current folder, as if its app had been given `strict=True`."""

import importlib
import sys

import jobboard

#: These read an error's cause, which a strict run doesn't get. Their authors would have to change them first.
NOT_READY = {"declined"}


class StrictApp(jobboard.App):
    def __init__(self, **options):
        super().__init__(**options, strict=True)

    def task(self, function=None, /, **options):
        if function is not None and function.__name__ in NOT_READY:
            options["strict"] = False
        return super().task(function, **options)


if __name__ == "__main__":
    sys.path.insert(0, "")
    jobboard.App = StrictApp
    jobboard.Worker(importlib.import_module(sys.argv[1]).app).run()
