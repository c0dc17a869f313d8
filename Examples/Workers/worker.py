#!/usr/bin/env python3
"""A worker for jobboard that needs nothing but Python: worker.py NAME [http://HOST:PORT] [BOARD]"""
import json, sys, threading, time, urllib.request

if not 2 <= len(sys.argv) <= 4:
    sys.exit(__doc__)
who, base, board = sys.argv[1:] + ["http://127.0.0.1:7301", "default"][len(sys.argv) - 2:]
LEASE = 30_000

def handle(job):
    print("working on", job["name"], job["details"], flush=True)
    return {"ok": True}

def call(path, **body):
    """Tries for as long as a lease lasts, since the node may be restarting. Returns {} if that fails or it is refused."""
    url, headers = f"{base}/v1/boards/{board}/{path}", {"Content-Type": "application/json"}
    for _ in range(LEASE // 1000):
        try:
            with urllib.request.urlopen(urllib.request.Request(url, json.dumps(body).encode(), headers), timeout=70) as answer:
                return json.load(answer)
        except OSError as error:
            print(f"{path}: {error}", file=sys.stderr)
            time.sleep(1)
            if getattr(error, "code", 500) < 429:
                break
    return {}

def keep_claim(path, claim, done):
    while not done.wait(LEASE / 3000):  # The job goes to another worker when the lease expires.
        call(path + "/extend", lease_ms=LEASE, **claim)

while True:
    for job in call("claim", who=who, wait_ms=50_000, lease_ms=LEASE).get("jobs", []):
        path, claim, done = f"jobs/{job['uuid']}", {"who": who, "fence": job["fence"]}, threading.Event()
        threading.Thread(target=keep_claim, args=(path, claim, done), daemon=True).start()
        try:
            call(path + "/consume", result=handle(job), **claim)
        except Exception as error:
            call(path + "/abandon", failure=repr(error), **claim)
        done.set()
