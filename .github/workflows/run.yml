# Runs one command in a container that has what the tests need. Checked with actionlint, but not yet run on GitHub.
name: Run

on:
  workflow_call:
    inputs:
      command:
        type: string
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: swift:6.3-bookworm
      # The tests make namespaces and mounts, and wait until orphaned processes are gone.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v6
        with:
          # The tests take earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Install a Python that is new enough for Django
        run: |
          micromamba create --yes --quiet --override-channels --channel conda-forge --prefix /opt/python python=3.13
          ln -s /opt/python/bin/python3.13 /usr/local/bin/
      - run: Scripts/setup curl:curl jq:jq ps:procps
      - run: ${{ inputs.command }}
        # Before the job's own limit, which would cancel the upload too.
        timeout-minutes: 345
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ job.check_run_id }}
          include-hidden-files: true
          if-no-files-found: ignore
          path: |
            .build/test-logs
            .build-prove
