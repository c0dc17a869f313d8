# The proofs that are too slow for each change. Checked with actionlint, but not yet run on GitHub.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  prove:
    strategy:
      fail-fast: false
      matrix:
        command:
          # CI runs the tests only on an optimised build.
          - Scripts/demo && Scripts/test
          - Scripts/check-build
          - Scripts/test --all
          - Scripts/prove sweeps
          - Scripts/prove mutants
          - Scripts/prove python-versions
          # Other seeds each night. A failure names its seed.
          - Scripts/lab simulate --nodes 1,3,5,7 --seeds 2000 --seed ${{ github.run_number }}0000
    uses: ./.github/workflows/run.yml
    with:
      command: ${{ matrix.command }}
