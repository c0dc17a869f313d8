#!/bin/sh
# One month of a subscription, which then starts again. The job's details are the number of the month.
#
#   jobboard work --who billing --name subscription -- ./subscription.sh
#   jobboard post subscription --key ann --details 1
#   jobboard signal --key ann cancel
#
# It needs two commands: `charge MONTH`, which exits with 3 if the card is declined, and `remind MONTH`.
set -e
month=$(cat)

# Other failures, such as an outage, are tried again for some hours.
charge() { jobboard step run "$1" --reject-on 3 --attempts 5 --backoff 1h -- charge "$month"; }

charge charge || {
    # Exit code 9 means that the job has to wait.
    [ $? = 10 ] || exit
    jobboard step run remind -- remind "$month"
    jobboard step sleep grace 3d
    charge charge-again
}

winner=$(jobboard step first month signal:cancel sleep:30d)
case $winner in
'{"index":0,'*) exit 0 ;;
esac
jobboard step continue-with --details $((month + 1))
