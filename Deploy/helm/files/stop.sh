#!/bin/sh
# The preStop hook: keeps the node running for as long as the quorum needs it. A rollout ignores disruption budgets, and
# doesn't look at pods that come later in its order.
#
#   stop.sh HOST SECONDS    HOST resolves while some pod is ready and not being deleted; SECONDS is how long DNS is cached
set -u

# Until every machine has taken this pod out of the Service, new connections still arrive.
sleep 5

check() {
    result=$(jobboard check quorum --format json "$@")
    state=$?
}

reported='' alone=0
# If all pods are being deleted, they must not wait for each other.
while [ $alone -lt 5 ]; do
    check
    # The cluster file may already be the next pod's, with keys or paths that this one lacks.
    [ $state -le 2 ] || check --config /dev/shm/first-cluster.json
    if [ $state -ne 2 ]; then
        [ -n "$reported" ] || break
        # The node that has returned has a new address, which the others may not know yet.
        reported=''
        sleep "$2"
        continue
    fi
    # Kubernetes drops a hook's output, so this goes to the node's log.
    [ "$result" = "$reported" ] || echo "$result" >>/proc/1/fd/2
    reported=$result
    # The second name tells an empty Service from a failure of DNS.
    if ! getent hosts "$1" && getent hosts kubernetes.default.svc; then alone=$((alone + 1)); else alone=0; fi >/dev/null
    sleep 2
done
