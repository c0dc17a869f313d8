#!/bin/sh
# The manual's shell tabs. test_tabs.py explains the markers. Without an argument, this is the handler of all jobs.
set -e

post_with_options() {
    image=$1
    # tab delay
    id=$(jobboard post resize --details "$image" --delay 1h --priority high -o id)
    # tab cancel
    jobboard cancel "$id"
    # tab retries
    jobboard post resize --details "$image" --max-failures 5 --max-run 10m
    # end
    for _ in 1 2; do
        # tab key
        jobboard post resize --details "$image" --key cat
        # end
    done
    # tab group
    jobboard post resize --details "$image" --group customer:7
    # tab policy
    jobboard group set 'customer:*' --running 2 --rate 30/1m
    # tab schedule
    jobboard schedule set nightly --cron '0 2 * * *' --tz Europe/Berlin --name resize --details "$image"
    # tab signal
    jobboard signal --key order:7 approval --value '"ann"'
    # end
}

case ${1:-$JOBBOARD_NAME} in
    post)
        post_with_options '{"file":"cat.png"}' >/dev/null
        # tab post
        image='{"file":"cat.png"}'
        id=$(jobboard post resize --details "$image" -o id)
        jobboard wait "$id" -o json | jq -r .result
        # tab after
        jobboard post resize --details "$image" --after "$id"
        # end
        ;;
    work)
        # shellcheck disable=SC2016 # The text is a script.
        echo 'echo "receipt-$1"' >charge.sh
        echo "jq -cs 'to_entries[] | {uuid: .value.uuid, result: .key}'" >insert-all.sh
        jobboard work --who w1 --name index --batch 500 --until-idle 100ms -- sh "$0"
        exec jobboard work --who w1 -- sh "$0"
        ;;
    resize)
        # tab worker
        # resize.sh; run it with: jobboard work --who w1 --name resize -- sh resize.sh
        jq '"small-" + .file' | jobboard consume "$JOBBOARD_JOB" --fence "$JOBBOARD_FENCE" --result -
        # end
        ;;
    index)
        # tab batch
        # index.sh; run it with: jobboard work --who w1 --name index --batch 500 -- sh index.sh
        sh insert-all.sh >"$JOBBOARD_OUTCOMES"    # JSON lines: jobs in, outcomes out
        # end
        ;;
    order)
        # tab steps
        set -e
        jobboard step run charge -- sh charge.sh "$(jq .id)"
        approver=$(jobboard step wait approval --for 3d)
        jobboard step sleep cool-off 1s
        jobboard consume "$JOBBOARD_JOB" --fence "$JOBBOARD_FENCE" --result "$approver"
        # end
        ;;
    album)
        # tab children
        set -e
        files=$(jq '.files[] | {name: "resize", details: {file: .}}' | jobboard step call-all resize --from -)
        printf %s "$files" | jq -s . | jobboard consume "$JOBBOARD_JOB" --fence "$JOBBOARD_FENCE" --result -
        # end
        ;;
    upload)
        # tab follow-up
        jobboard consume "$JOBBOARD_JOB" --fence "$JOBBOARD_FENCE" --post "$(jq '{name: "resize", details: .}')"
        # end
        ;;
esac
