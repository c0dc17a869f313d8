"""A node behind a proxy that loses answers or delays requests. It works on bytes, whatever the protocol."""

import re
import socket
import threading
from contextlib import contextmanager, suppress

from Conformance.board import TIMEOUT, wait_for
from Conformance.driver import addresses

#: The node names this as its host, so a client that discovers its address still comes through the proxy.
HOST = "127.0.0.2"
_CACHE = re.compile(rb"(?i)\nJobboard-Steps-Cache: ([\w-]+)\r")


class _Delay:
    def __init__(self):
        self.is_over, self.is_answered = threading.Event(), threading.Event()


class Proxy:
    def __init__(self, cluster):
        """Takes a cluster of one node that has not started."""
        (node,) = cluster.nodes.values()
        node |= {"host": HOST, "listen": "127.0.0.1"}
        cluster.write_file()
        self.cluster, self.variables = cluster, addresses(cluster, host=HOST) | {"no_proxy": HOST, "NO_PROXY": HOST}
        #: By a text and whether it is in an answer: the connections that have carried it, and get no more answers.
        self._muted = {}
        #: By their texts until a request has carried it, and then by their connections.
        self._awaited, self._delayed = {}, {}
        #: The ids of the workers' caches of steps.
        self.caches = set()
        self._lock = threading.Lock()
        self._listeners = [socket.create_server((HOST, node[port])) for port in ("http_port", "client_port")]
        for listener in self._listeners:
            threading.Thread(target=self._accept, args=(listener,), daemon=True).start()

    def close(self):
        _cut(self._listeners)
        for listener in self._listeners:
            listener.close()

    @contextmanager
    def losing(self, text, in_answer=False, surely=True):
        """Loses all answers on a connection once a request has carried the text, and cuts it when the block ends.

        With `surely`, the end of the block waits for such a connection.
        """
        key = text.encode(), in_answer
        with self._lock:
            muted = self._muted[key] = set()
        try:
            yield
            wait_for(lambda: muted or not surely, f"{text} to pass the proxy")
        finally:
            with self._lock:
                for link in self._muted.pop(key):
                    _cut(link)

    @contextmanager
    def delaying(self, text):
        """Holds the first request with the text, as a frozen node would. When the block ends, the node gets it and answers."""
        with self._lock:
            delay = self._awaited[text.encode()] = _Delay()
        try:
            yield
        finally:
            delay.is_over.set()
        wait_for(delay.is_answered.is_set, "the answer to the delayed request")

    def _accept(self, listener):
        with suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(listener.accept()[0],), daemon=True).start()

    def _serve(self, client):
        with suppress(OSError), client, socket.create_connection(("127.0.0.1", client.getsockname()[1])) as node:
            link = client, node
            for end in link:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            (requests := threading.Thread(target=self._copy, args=(client, node, link), daemon=True)).start()
            self._copy(node, client, link)
            requests.join()

    def _copy(self, source, target, link):
        recent, is_answer = b"", target is link[0]
        with suppress(OSError):
            while data := source.recv(65536):
                recent = recent[-100:] + data
                self.caches.update(each.decode() for each in _CACHE.findall(recent))
                with self._lock:
                    for (text, in_answer), links in self._muted.items():
                        if in_answer == is_answer and text in recent:
                            links.add(link)
                    is_lost = is_answer and any(link in links for links in self._muted.values())
                    texts = [] if is_answer else [text for text in self._awaited if text in recent]
                    if texts:
                        self._delayed[link] = self._awaited.pop(texts[0])
                if texts:
                    self._delayed[link].is_over.wait()
                if is_answer:
                    self._note_answer(link)
                if not is_lost:
                    target.sendall(data)
                if texts:
                    # The node would drop the request if it learned that its client has gone.
                    self._delayed[link].is_answered.wait(TIMEOUT)
        if is_answer:
            self._note_answer(link)
        _cut(link)

    def _note_answer(self, link):
        if (delay := self._delayed.get(link)) and delay.is_over.is_set():
            delay.is_answered.set()


def _cut(sockets):
    for each in sockets:
        with suppress(OSError):
            each.shutdown(socket.SHUT_RDWR)
