"""RabbitMQ: a quorum queue on three nodes."""

import os

from ..tools import run
from .base import System

PORT = 23600
BIN = "/usr/lib/rabbitmq/bin"
# A new queue is recorded in tables that are not synced at once. After a kill before that, it is empty.
CREATE_QUEUE = """
{new, _} = rabbit_amqqueue:declare(
    rabbit_misc:r(<<"/">>, queue, <<"jobs">>), true, false, [{<<"x-queue-type">>, longstr, <<"quorum">>}], none, <<"guest">>),
[{[rpc:call(N, dets, sync, [T]) || T <- rpc:call(N, dets, all, [])], rpc:call(N, mnesia, sync_log, [])}
    || N <- [node() | nodes()]].
"""


class RabbitMQ(System):
    name = "rabbitmq"
    title = "RabbitMQ, quorum queue"
    packages = ("rabbitmq-server", "librabbitmq-dev", "gcc", "libc6-dev")
    versioned = conda = "rabbitmq-server"
    servers = ("rabbitmq-server",)
    synced = "posts and claims: fsync of the WAL on a majority; a consume has no answer in AMQP, so the client can't know"
    note = "claims whichever job is next; a connection for each in flight; it waits for two answers per job instead of three"
    backlog = "a publisher waits for the confirms of each batch; a consumer prefetches a batch, and its ack has no answer"

    def __init__(self):
        self.program = None

    def build(self, folder):
        self.program = self.compile("rabbitmq.c", folder, "-lrabbitmq", "-lpthread")

    def build_backlog(self, folder):
        return self.compile("backlog-rabbitmq.c", folder, "-lrabbitmq", "-lpthread")

    def tool(self, name):
        return f"{self.prefix}/lib/rabbitmq/sbin/{name}" if self.prefix else f"{BIN}/{name}"

    def environment(self, stage, node):
        folder = stage.folder
        conda = {"CONDA_PREFIX": str(self.prefix), "PATH": f"{self.prefix}/bin:{os.environ['PATH']}"} if self.prefix else {}
        return {
            **os.environ, **conda, "HOME": str(folder), "ERL_EPMD_PORT": str(PORT + 99), "ERL_EPMD_ADDRESS": "127.0.0.1",
            "RABBITMQ_CONF_ENV_FILE": str(folder / "empty"), "RABBITMQ_SCRIPTS_ENV_FILE": str(folder / "empty"),
            "RABBITMQ_NODENAME": f"r{node}@localhost", "RABBITMQ_NODE_IP_ADDRESS": "127.0.0.1",
            "RABBITMQ_NODE_PORT": str(PORT + node), "RABBITMQ_DIST_PORT": str(PORT + 20 + node),
            "RABBITMQ_CONFIG_FILE": str(folder / f"r{node}.conf"), "RABBITMQ_MNESIA_BASE": str(folder / f"d{node}"),
            "RABBITMQ_LOG_BASE": str(folder / f"log{node}"), "RABBITMQ_PID_FILE": str(folder / f"r{node}.pid"),
            "RABBITMQ_ENABLED_PLUGINS_FILE": str(folder / "plugins"),
            # For every Erlang process, since rabbitmqctl listens too.
            "ERL_FLAGS": "-kernel inet_dist_use_interface {127,0,0,1}",
        }

    def start(self, stage):
        cookie = stage.folder / ".erlang.cookie"
        cookie.write_text("COMPARISONCOOKIE")
        cookie.chmod(0o400)
        (stage.folder / "empty").touch()
        (stage.folder / "plugins").write_text("[].\n")
        nodes = range(1, self.nodes + 1)
        members = "".join(f"cluster_formation.classic_config.nodes.{node} = r{node}@localhost\n" for node in nodes)
        discovery = (
            f"cluster_formation.peer_discovery_backend = classic_config\n{members}cluster_formation.discovery_retry_limit = 1\n")
        for node in nodes:
            stage.data_folder(f"d{node}")
            (stage.folder / f"log{node}").mkdir()
            (stage.folder / f"r{node}.conf").write_text(
                f"listeners.tcp.1 = 127.0.0.1:{PORT + node}\nlog.console = false\nlog.file.level = error\n"
                "vm_memory_high_watermark.absolute = 2GB\n"
                + ("" if self.prefix else discovery))
        # The first forms the cluster, and the others join it. Current versions are told to, since their discovery can hang.
        self.spawn_nodes(stage, first_alone=not self.prefix)
        for node in nodes:
            stage.wait_for_port(PORT + node, 120)
        for node in nodes[1:] if self.prefix else ():
            self.control(stage, node, "join_cluster", "r1@localhost")
        self.control(stage, 1, "await_online_nodes", str(self.nodes))

    def spawn_nodes(self, stage, first_alone):
        # Started here, so that it is ended with the nodes.
        stage.spawn("epmd", ["epmd", "-port", str(PORT + 99), "-address", "127.0.0.1"], env=self.environment(stage, 1))
        stage.wait_for_port(PORT + 99)
        for node in range(1, self.nodes + 1):
            stage.spawn(f"r{node}", [self.tool("rabbitmq-server")], env=self.environment(stage, node))
            if first_alone:
                stage.wait_for_port(PORT + 1, 120)

    def start_backlog(self, stage):
        self.start(stage)
        self.control(stage, 1, "eval", CREATE_QUEUE)

    def restart(self, stage):
        self.spawn_nodes(stage, first_alone=False)

    def address(self, stage):
        stage.wait_for_port(PORT + 1, 3600)
        return PORT + 1

    def control(self, stage, node, *words):
        command = [self.tool("rabbitmqctl"), "-q", "-n", f"r{node}@localhost", *words]
        return run(command, f"rabbitmqctl {words[0]}", env=self.environment(stage, node))

    def load(self, stage, level, warm_up, seconds):
        return [self.program, str(PORT + 1), str(level), str(warm_up), str(seconds)]
