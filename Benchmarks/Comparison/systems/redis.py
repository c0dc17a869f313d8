"""Redis and Valkey: a script for each step, as TaskFlow's job board on Redis has it."""

import subprocess

from ..processes import wait_for
from .base import System

PORT = 23500


class Redis(System):
    name = "redis"
    title = "Redis, 2 replicas"
    packages = ("redis-server", "redis-tools", "gcc", "libc6-dev")
    versioned = "redis-server"
    synced = "on the primary (appendfsync always); WAIT 1 says that one replica has received it, not that it is on its disk"
    note = "no failover of its own; with Sentinel, acknowledged writes can be lost"
    backlog = "a stream with a consumer group: XADD, XREADGROUP, and XACK with XDEL, each batch followed by WAIT"
    port = PORT
    flags = ()

    def __init__(self):
        self.program = None

    def build(self, folder):
        self.program = self.compile("redis.c", folder, *self.flags)

    def build_backlog(self, folder):
        return self.compile("backlog-redis.c", folder, *self.flags)

    def tool(self, name):
        return f"redis-{name}"

    def start(self, stage):
        for node in range(1, self.nodes + 1):
            self.start_node(stage, node)
        wait_for(lambda: self.info("replication").count("state=online") == self.nodes - 1, "the replicas don't connect")

    def start_node(self, stage, node):
        stage.data_folder(f"d{node}")
        self.spawn(stage, node)
        stage.wait_for_port(self.port + node)

    def spawn(self, stage, node):
        command = [
            self.tool("server"), "--port", str(self.port + node), "--bind", "127.0.0.1", "--dir", str(stage.folder / f"d{node}"),
            "--appendonly", "yes", "--appendfsync", "always", "--save", "", "--daemonize", "no",
            "--repl-diskless-sync-delay", "0", "--shutdown-timeout", "0",
            # Otherwise a replica that lags behind large jobs is dropped, and copies everything again.
            "--client-output-buffer-limit", "replica", "0", "0", "0",
        ]
        if node > 1:
            command += ["--replicaof", "127.0.0.1", str(self.port + 1)]
        stage.spawn(f"r{node}", command)

    def restart(self, stage):
        for node in range(1, self.nodes + 1):
            self.spawn(stage, node)

    def address(self, stage):
        def has_loaded():
            stage.check()
            return "loading:0" in self.info("persistence").split()

        wait_for(has_loaded, "the primary doesn't load its data", 3600)
        return self.port + 1

    def info(self, section):
        command = [self.tool("cli"), "-p", str(self.port + 1), "info", section]
        return subprocess.run(command, capture_output=True, text=True, check=False, timeout=30).stdout

    def load(self, stage, level, warm_up, seconds):
        return [self.program, str(self.port + 1), str(level), str(warm_up), str(seconds), str(int(self.nodes > 1))]


class Valkey(Redis):
    name = "valkey"
    title = "Valkey, 2 replicas"
    packages = ("gcc", "libc6-dev")
    versioned = None
    conda = "valkey-server"
    synced = "yes: on the primary and one replica (appendfsync always, WAIT 1, then WAITAOF 1 1)"
    backlog = Redis.backlog + " and WAITAOF"
    port = PORT + 50
    flags = ("-DWAITAOF",)

    def tool(self, name):
        return f"{self.prefix}/bin/valkey-{name}"


class RedisSingle(Redis):
    name = "redis-single"
    title = "Redis, 1 node"
    nodes = 1
    backlog = ""
    synced = "yes, on its only disk (appendfsync always)"
    note = "one copy of everything"
