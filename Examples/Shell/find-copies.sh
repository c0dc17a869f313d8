#!/usr/bin/env bash
# Lists the jobs of all boards that may have a copy of a customer's data. It needs `jobboard` and `jq` on the PATH.
#
#   find-copies.sh TAG TEXT     TAG marks the customer's jobs, and TEXT is something like their address
#
# Each line is BOARD UUID STATE KIND NAME. Docs/JobRules.md#erasing-every-copy explains the kinds.
set -euo pipefail
if [ $# != 2 ] || [ -z "$1" ] || [ -z "$2" ]; then
    echo "usage: find-copies.sh TAG TEXT" >&2
    exit 2
fi

all_jobs() {
    jobboard list --all-boards --state unclaimed,claimed,complete,trashed --with-steps -o jsonl
    # Lists omit the steps of stored jobs, so these are read one by one. Without workflows, the list is enough, and much faster.
    jobboard list --all-boards --stored -o jsonl | jq -r '"--board=\(.board) \(.uuid)"' |
        xargs -r -L 1 jobboard show --stored -o jsonl
}

all_jobs | jq -rn --arg tag "$1" --arg text "$2" '
    # Jobs and groups are both named "BOARD NAME", so that a link can lead through a group.
    def id: "\(.board) \(.uuid)";
    def on_same_board(names): .board + " " + (names // empty);
    def caller: .called_by // empty | id;
    def children: .steps[]?.child // empty | id;

    # A link [A, B] says that B may have data from A.
    def made_links: id as $job | (on_same_board(.posted_by), caller) | [., $job];
    def read_links: id as $job
        | ((on_same_board(.posted_by, .parents[]?, .parent_group), children) | [., $job]),
          ((on_same_board(.group), caller) | [$job, .]);

    # Adds to a set of names all that the links lead to.
    def follow($links):
        . as $found
        | reduce ($links[] | select($found[.[0]])) as $link (.; .[$link[1]] = true)
        | if . == $found then . else follow($links) end;

    # Celery keeps the arguments in `body`, as JSON in a string, or else pickled or compressed.
    def mentions_text: [., (.details | objects | .body | strings | fromjson?)] | tojson | contains($text);
    def is_opaque: any(.details | objects; has("kombu_zlib") or .body_encoding == "base64");

    [inputs | {
        id: id, state, name, made: [made_links], read: [read_links],
        tagged: any(.tags[]?; . == $tag), mentions: mentions_text, opaque: is_opaque
    }] as $jobs
    | ([$jobs[] | select(.tagged) | {(.id): true}] | add // {} | follow([$jobs[].made[]])) as $own
    | ($own | follow([$jobs[].read[]])) as $linked
    | [$jobs[] | select($linked[.id] or .mentions or .opaque)] | unique_by(.id)[]
    | (if $own[.id] then "own" elif $linked[.id] or .mentions then "shared" else "opaque" end) as $kind
    | "\(.id) \(.state) \($kind) \(.name)"'
