#!/bin/sh
# Becomes `jobboard ARGUMENTS`, with the same process id, and sends it SIGHUP whenever its cluster file has changed.
set -eu

# A copy of the manifest in another namespace would dial the original's nodes.
namespaces=$(grep -o "\"$(hostname)\.[^.\"]*\.[^.\"]*\.svc" "$JOBBOARD_CONFIG" | cut -d. -f3)
if [ -n "$namespaces" ] && ! echo "$namespaces" | grep -qx "$POD_NAMESPACE"; then
    echo "jobboard: the cluster file names the pods of another namespace;" \
        "generate the manifest with 'helm template jobboard Deploy/helm --namespace $POD_NAMESPACE'" >&2
    exit 2
fi

# For stop.sh.
cat "$JOBBOARD_CONFIG" >/dev/shm/first-cluster.json

node=$$
loaded=$(cksum <"$JOBBOARD_CONFIG")

# A signal is lost until the node has installed its handler. SIGHUP is the lowest bit of the mask.
handles_hangup() { grep -q '^SigCgt:.*[13579bdf]$' "/proc/$node/status"; }

while sleep 2 && kill -0 "$node" 2>/dev/null; do
    current=$(cksum <"$JOBBOARD_CONFIG") || continue
    if [ "$current" != "$loaded" ] && handles_hangup; then
        kill -HUP "$node"
        loaded=$current
    fi
done &
exec jobboard "$@"
