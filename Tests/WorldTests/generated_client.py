"""Uses a client that openapi-python-client has generated. Scripts/check-http runs it with the node's URL."""

import sys

from jobboard_client import Client, models
from jobboard_client.api.default import claim_next, consume_job, exchange, list_jobs, post_jobs

client = Client(sys.argv[1], raise_on_unexpected_status=True)
new = models.NewJob(name="resize", details={"width": 640}, max_failures=3, tags=["a"])
posted = post_jobs.sync("generated", client=client, body=new)
assert (posted.name, posted.max_failures) == ("resize", 3), posted
assert [job.uuid for job in list_jobs.sync("generated", client=client, limit=5).jobs] == [posted.uuid]
(job,) = claim_next.sync("generated", client=client, body=models.ClaimNextBody(who="w", wait_ms=1000)).jobs
done = consume_job.sync("generated", job.uuid, client=client, body=models.ConsumeJobBody(who="w", fence=job.fence, result=7))
assert (done.state, done.fence, job.details) == ("COMPLETE", job.fence, {"width": 640}), done
post = models.Operation(action=models.OperationAction.POST, job=new)
claim = models.Operation(action=models.OperationAction.CLAIM_NEXT)
first, second = exchange.sync(client=client, body=models.ExchangeBody([post, claim], who="w", board="generated")).outcomes
assert [job.uuid for job in second.jobs] == [first.posted[0].uuid], (first, second)
print("the generated client works")
