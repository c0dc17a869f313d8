#!/bin/sh
# The script of Benchmarks/breadth. Python/breadth/load_python.py describes its tasks. It avoids jq, whose start is slow.
set -e
if [ "$JOBBOARD_NAME" = bulk ]; then
    exec sed -E 's/.*"uuid":("[^"]*").*"value":([0-9]+).*/{"uuid":\1,"result":\2}/' >"$JOBBOARD_OUTCOMES"
fi
IFS=':,}' read -r _ value _ count _ || true

turns() { seq 0 $((count - 1)); }
total() { awk '{ total += $1 } END { print total }'; }
signal() { jobboard step wait "wait $turn" --signal say; }

take_turn() {
    case $JOBBOARD_NAME in
        steps) outcome=$(jobboard step run "step $turn" -- echo $((value + turn))) ;;
        sleeps) jobboard step sleep "sleep $turn" 1ms ;;
        signals) outcome=$(signal) ;;
        children) outcome=$(jobboard step call "call $turn" echo --details "{\"value\":$((value + turn))}") ;;
        chat)
            text=$(jobboard step run "step $turn" -- sh -c "base64 -w0 /dev/urandom | head -c $value")
            said=$(signal)
            outcome=$((${#text} + said)) ;;
        ask)
            said=$(jobboard step wait say)
            jobboard step answer say --value "$said" ;;
    esac
}

result=0
case $JOBBOARD_NAME in
    echo) result=$value ;;
    fail) [ "$JOBBOARD_CLAIMS" -gt 1 ] || exit 1; result='"done"' ;;
    parents) result=$(jobboard parents "$JOBBOARD_JOB" | sed -E 's/.*"result":([0-9]+).*/\1/' | total) ;;
    call_all)
        results=$(seq -f '{"name":"echo","details":{"value":%.0f}}' "$value" $((value + count - 1)) |
            jobboard step call-all all --from -)
        result=$(echo "$results" | total) ;;
    output) jobboard step run emit -- sh -c "seq $value $((value + count - 1)) | jobboard emit values --lines" ;;
    *)
        for turn in $(turns); do
            outcome=0
            take_turn
            result=$((result + outcome))
        done ;;
esac
exec jobboard consume "$JOBBOARD_JOB" --result "$result"
