# A recipe for python-etcd3 (etcd3 on PyPI) that survives maintenance, failed hosts, recoveries and restores.
# The library logs in only once, so this manages the token. It replaces the client when the connection fails.

import contextlib
import threading
import time
from urllib.parse import urlparse

import etcd3
import grpc
from etcd3 import etcdrpc
from etcd3.exceptions import ConnectionFailedError, ConnectionTimeoutError, Etcd3Exception

# What a request can raise. gRPC raises ValueError if another thread has just closed the client.
ERRORS = (Etcd3Exception, grpc.RpcError, ValueError)

OPTIONS = [
    # A failed host does not close its connections.
    ("grpc.keepalive_time_ms", 6000),
    ("grpc.keepalive_timeout_ms", 3000),
    ("grpc.http2.ping_timeout_ms", 3000),
    ("grpc.http2.max_pings_without_data", 0),
    # A new client must not inherit the connections and the backoff of the old one.
    ("grpc.use_local_subchannel_pool", 1),
]


class Etcd:
    def __init__(self, endpoint, folder, user=None, password=None):
        """Takes the folder of the certificate files. Without a user, the certificate names the user."""
        url = urlparse(endpoint)
        self._connect = lambda: etcd3.client(
            url.hostname, url.port, timeout=2, grpc_options=OPTIONS,
            ca_cert=f"{folder}/ca.pem", cert_cert=f"{folder}/client.pem", cert_key=f"{folder}/client-key.pem",
        )
        self._lock = threading.Lock()
        self._login = user and etcdrpc.AuthenticateRequest(name=user, password=password)
        self._current = self._token = None

    @contextlib.contextmanager
    def client(self):
        """For each request: `with etcd.client() as client: client.put(key, value)`. Retry after ERRORS."""
        with self._lock:
            client = self._current = self._current or self._connect()
        token = None
        try:
            token = client.metadata = self._log_in(client)
            yield client
        except (ConnectionFailedError, ConnectionTimeoutError):
            self._discard(client)
            raise
        except grpc.RpcError as error:
            is_refused = error.code() == grpc.StatusCode.UNAUTHENTICATED or "auth store is old" in str(error)
            if is_refused and self._token is token:
                self._token = None
            if error.code() in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED):
                self._discard(client)
            raise

    def watch(self, key, on_error):
        """Yields the key's value and every change (empty if the key is absent).

        If the history is gone, as after a restore, it continues with the current value.
        """
        revision = 0
        while True:
            try:
                with self.client() as client:
                    read = client.get_response(key)  # also checks the connection and the login
                    if not revision:
                        yield read.kvs[0].value if read.kvs else b""
                        revision = read.header.revision
                    for response in self._watch_after(client, key, revision):
                        if response.compact_revision:
                            revision = 0
                        if response.canceled:
                            break
                        if not response.created and not response.events:
                            revision = response.header.revision
                        for event in response.events:
                            yield event.kv.value
                            revision = event.kv.mod_revision
            except ERRORS as error:
                on_error(error)
            time.sleep(0.5)

    def keep_alive(self, lease_id, ttl):
        """Renews a lease. Returns when it may have expired: stop the work that it protects."""
        expires = time.monotonic() + ttl
        while (sent := time.monotonic()) < expires:
            try:
                with self.client() as client:
                    [response] = client.refresh_lease(lease_id)
                if response.TTL <= 0:
                    return
                expires = sent + ttl
                time.sleep(ttl / 3)
            except ERRORS:
                time.sleep(0.5)

    def acquire(self, key, lease_id):
        """Waits for a lock, which is held until the lease is revoked or expires. Retry after ERRORS.

        Use it instead of the library's lock(), whose keys are under /locks/, outside a restricted user's prefix.
        Returns a fencing token, which is higher for each new holder.
        """
        while True:
            with self.client() as client:
                ops = client.transactions
                _, results = client.transaction(
                    [ops.create(key) == 0], [ops.put(key, "", lease_id), ops.get(key)], [ops.get(key)]
                )
                [(_, holder)] = results[-1]
                if holder.lease_id == lease_id:
                    return holder.create_revision
                stream = self._watch_after(client, key, holder.response_header.revision)
                next((response for response in stream if response.events or response.canceled), None)
                stream.cancel()

    def _watch_after(self, client, key, revision):
        # The library's own watcher does not resume, and its thread outlives the client.
        create = etcdrpc.WatchCreateRequest(key=key.encode(), start_revision=revision + 1, progress_notify=True)
        return etcdrpc.WatchStub(client.channel).Watch(
            iter([etcdrpc.WatchRequest(create_request=create)]),
            metadata=[*(client.metadata or ()), ("hasleader", "true")],
        )

    def _log_in(self, client):
        with self._lock:
            if self._login and not self._token:
                # A login is slow by design, and a member finishes it even if the client has given up.
                self._token = [("token", etcdrpc.AuthStub(client.channel).Authenticate(self._login, 10).token)]
            return self._token

    def _discard(self, client):
        with self._lock:
            if self._current is client:
                self._current = None
        client.close()
