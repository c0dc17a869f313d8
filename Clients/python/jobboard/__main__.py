"""`python -m jobboard` is `jobboard-worker`."""

import sys

from jobboard._cli import main

sys.exit(main())
