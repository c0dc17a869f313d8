#!/bin/sh
# Runs a year of subscription.sh on a test node, in an empty folder. It needs `jobboard` on the PATH.
#
#   test.sh [CLUSTER-FILE]     the file has one node, whose ports must be free
set -eu
script=$(realpath "$(dirname "$0")/subscription.sh")
folder=$(mktemp -d)
if [ $# = 1 ]; then
    cp "$1" "$folder/cluster.json"
else
    echo '{"cluster": "test", "nodes": [
        {"id": 1, "host": "127.0.0.1", "peer_port": 17101, "client_port": 17201, "http_port": 17301}]}' >"$folder/cluster.json"
fi
cd "$folder"
unset JOBBOARD_NODES
export JOBBOARD_CONFIG="$folder/cluster.json" PATH="$folder:$PATH"

# The card is declined once, in the third month.
cat >charge <<'END'
#!/bin/sh
if [ "$1" = 3 ] && mkdir declined 2>/dev/null; then echo "card declined" >&2; exit 3; fi
echo "charged $1" >>ledger
END
cat >remind <<'END'
#!/bin/sh
echo "reminded $1" >>ledger
END
chmod +x charge remind

jobboard serve --test-clock --node 1 --data data 2>node.log &
node=$!
worker=
trap 'kill $worker 2>/dev/null && wait $worker; kill $node; wait $node; rm -r "$folder"' EXIT
job=$(jobboard post subscription --key ann --details 1 --timeout 1m -o id)
jobboard work --who billing -- "$script" >/dev/null &
worker=$!

# Twelve months of 30 days have begun, three days late since the third.
jobboard clock advance 360d --idle-timeout 5m >/dev/null
jobboard signal --key ann cancel >/dev/null
jobboard clock advance 90d --idle-timeout 5m >/dev/null

jobboard wait "$job" >/dev/null
{ seq -f 'charged %g' 2; echo 'reminded 3'; seq -f 'charged %g' 3 12; } | diff - ledger
echo passed
