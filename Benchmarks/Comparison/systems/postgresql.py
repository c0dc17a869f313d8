"""PostgreSQL: a table of jobs, claimed with `skip locked`; each statement is a transaction."""

import os
import subprocess
import time

from ..processes import wait_for
from ..tools import run
from .base import System

PORT = 23650
BIN = "/usr/lib/postgresql/15/bin"
ADDRESS = f"host=127.0.0.1 port={PORT + 1} user=postgres dbname=postgres"
# The user without rights, which every system has; only Debian's package creates the user postgres.
USER = 65534
SETTINGS = """
listen_addresses = '127.0.0.1'
unix_socket_directories = ''
max_connections = 400
shared_buffers = 256MB
synchronous_commit = on
fsync = on
wal_level = replica
max_wal_senders = 8
hot_standby = on
"""
TABLE = (
    "create table jobs(id uuid primary key, seq bigserial, name text not null, details jsonb, owner text, "
    "posted timestamptz default now())")
INDEX = "create index on jobs(seq) where owner is null"


class PostgreSQL(System):
    name = "postgresql"
    title = "PostgreSQL, 2 standbys"
    packages = ("postgresql-15", "libpq-dev", "gcc", "libc6-dev")
    versioned = "postgresql-15"
    conda = "postgresql"
    servers = ("postgresql-15",)
    synced = "yes: fdatasync of the WAL on the primary and one standby (synchronous_commit on, ANY 1)"
    note = "claims whichever job is next, and asks again if none is free; a connection for each in flight; no failover of its own"
    backlog = "an insert, an update and a delete for each batch"

    def __init__(self):
        self.program = None

    def build(self, folder):
        self.program = self.compile("postgresql.c", folder, *self.flags())

    def build_backlog(self, folder):
        return self.compile("backlog-postgresql.c", folder, *self.flags(), "-lpthread")

    @staticmethod
    def flags():
        return "-I" + run(["pg_config", "--includedir"], "pg_config").strip(), "-lpq"

    def tool(self, name):
        return f"{self.prefix}/bin/{name}" if self.prefix else f"{BIN}/{name}"

    @staticmethod
    def user():
        """The prefix of a command that must not run as root: PostgreSQL refuses to."""
        return ["setpriv", "--reuid", str(USER), "--regid", str(USER), "--clear-groups"] if os.geteuid() == 0 else []

    def folder(self, stage, node):
        path = stage.data_folder(f"d{node}")
        path.chmod(0o700)
        if os.geteuid() == 0:
            os.chown(path, USER, USER)
        return path

    def spawn(self, stage, node):
        stage.spawn(f"p{node}", [*self.user(), self.tool("postgres"), "-D", f"d{node}", "-p", str(PORT + node)])

    def wait_until_ready(self, stage, node, seconds=300):
        def answers():
            stage.check()
            # Asked less often than usual, since each refusal costs the server a process.
            time.sleep(0.08)
            ask = [self.tool("pg_isready"), "-q", "-h", "127.0.0.1", "-p", str(PORT + node), "-U", "postgres"]
            return subprocess.run(ask, check=False).returncode == 0

        wait_for(answers, f"node {node} of PostgreSQL does not answer", seconds)

    def serve(self, stage, node):
        self.spawn(stage, node)
        self.wait_until_ready(stage, node)

    def restart(self, stage):
        for node in range(1, self.nodes + 1):
            self.spawn(stage, node)

    def address(self, stage):
        self.wait_until_ready(stage, 1, 3600)
        return ADDRESS

    def query(self, *statements):
        command = [self.tool("psql"), "-XqAt", "-v", "ON_ERROR_STOP=1", ADDRESS]
        return run(command + [word for one in statements for word in ("-c", one)], "psql").strip()

    def start(self, stage):
        primary = self.folder(stage, 1)
        run([*self.user(), self.tool("initdb"), "-A", "trust", "-U", "postgres", "-D", str(primary)], "initdb", cwd="/")
        with open(primary / "postgresql.conf", "a", encoding="utf-8") as file:
            file.write(SETTINGS)
        self.serve(stage, 1)
        self.query(TABLE, INDEX)
        for node in range(2, self.nodes + 1):
            standby = self.folder(stage, node)
            run([
                *self.user(), self.tool("pg_basebackup"), "-h", "127.0.0.1", "-p", str(PORT + 1), "-U", "postgres",
                "-D", str(standby), "-R", "-X", "stream", "-c", "fast",
            ], "pg_basebackup", cwd="/")
            with open(standby / "postgresql.auto.conf", "a", encoding="utf-8") as file:
                file.write(
                    f"primary_conninfo = 'host=127.0.0.1 port={PORT + 1} user=postgres application_name=s{node}'\n")
            self.serve(stage, node)
        if self.nodes > 1:
            self.query("alter system set synchronous_standby_names = 'ANY 1 (*)'", "select pg_reload_conf()")
            standing = "select count(*) from pg_stat_replication where sync_state = 'quorum'"
            wait_for(lambda: self.query(standing) == str(self.nodes - 1), "the standbys of PostgreSQL don't connect")

    def load(self, stage, level, warm_up, seconds):
        return [self.program, ADDRESS, str(level), str(warm_up), str(seconds)]


class PostgreSQLSingle(PostgreSQL):
    name = "postgresql-single"
    title = "PostgreSQL, 1 node"
    nodes = 1
    backlog = ""
    synced = "yes, on its only disk"
    note = "one copy of everything; claims whichever job is next"
