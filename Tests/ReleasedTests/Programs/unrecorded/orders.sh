#!/bin/sh
# For `jobboard work`. The job's details name its case.
set -e
kind=$(tr -d '"')
step() { # name, options
    name=$1
    shift
    # shellcheck disable=SC2016  # The step's own shell expands them.
    jobboard step run "$name" "$@" -- sh -c 'echo "script: $0 $1" >>calls; [ "$1" != card ]' "$kind" "$name"
}

step reserve
case $kind in
    caught) step card || step invoice ;;
    kept) step card --keep-error || step invoice ;;
    post) jobboard post receipt --board receipts >/dev/null ;;
esac
jobboard step wait vote >/dev/null
step ship
