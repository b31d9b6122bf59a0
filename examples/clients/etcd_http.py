# A recipe for etcd3gw, a client of etcd's HTTP gateway, that survives maintenance, failed hosts, recoveries and restores.
# If etcd's authentication is enabled, the gateway requires a password and a certificate without a common name.

import base64
import json
import threading
import time
from urllib.parse import urlparse

import requests
from etcd3gw.client import Etcd3Client
from etcd3gw.exceptions import Etcd3Exception

# What a request can raise. Retry after these.
ERRORS = (Etcd3Exception, requests.RequestException)

# The timeout applies to each of the name's addresses, so a silent one costs no more than this.
CONNECT_SECONDS = 1


class Etcd(Etcd3Client):
    def __init__(self, endpoint, folder, user=None, password=None):
        """Takes the folder of the certificate files."""
        url = urlparse(endpoint)
        super().__init__(
            url.hostname, url.port, "https", api_path="/v3/", timeout=(CONNECT_SECONDS, 2),
            ca_cert=f"{folder}/ca.pem", cert_cert=f"{folder}/client.pem", cert_key=f"{folder}/client-key.pem",
        )
        self._login = user and {"name": user, "password": password}
        self._lock = threading.Lock()

    def post(self, *args, **kwargs):
        """Every request of the library passes through here. The library itself cannot log in."""
        token = self.session.headers.get("Authorization")
        try:
            return super().post(*args, **kwargs)
        except Etcd3Exception as error:
            reasons = ("user name is empty", "invalid auth token", "revision of auth store is old")
            if not self._login or not any(reason in (error.detail_text or "") for reason in reasons):
                raise
        with self._lock:
            if self.session.headers.get("Authorization") == token:
                self._log_in()
        return super().post(*args, **kwargs)

    def follow(self, key, on_error):
        """Yields the key's value and every change (empty if the key is absent). Use it instead of watch().

        If the history is gone, as after a restore, it continues with the current value.
        """
        encoded = base64.b64encode(key.encode()).decode()
        revision = 0
        while True:
            try:
                read = self.post(self.get_url("/kv/range"), json={"key": encoded})  # also checks the login
                if not revision:
                    yield base64.b64decode(read.get("kvs", [{}])[0].get("value", ""))
                    revision = int(read["header"]["revision"])
                with self._watch_after(encoded, revision) as stream:
                    for line in filter(None, stream.iter_lines(chunk_size=None)):
                        response = json.loads(line).get("result", {"canceled": True})
                        if "compact_revision" in response:
                            revision = 0
                        if "canceled" in response:
                            break
                        if "created" not in response and "events" not in response:
                            revision = int(response["header"]["revision"])
                        for event in response.get("events", []):
                            yield base64.b64decode(event["kv"].get("value", ""))
                            revision = int(event["kv"]["mod_revision"])
            except (*ERRORS, json.JSONDecodeError) as error:
                on_error(error)
            time.sleep(0.5)

    def keep_alive(self, lease, ttl):
        """Renews a lease. Returns when it may have expired: stop the work that it protects."""
        expires = time.monotonic() + ttl
        while (sent := time.monotonic()) < expires:
            try:
                if lease.refresh() <= 0:
                    return
                expires = sent + ttl
                time.sleep(ttl / 3)
            except ERRORS:
                time.sleep(0.5)

    def acquire(self, key, lease):
        """Waits for a lock, which is held until the lease is revoked or expires. Retry after ERRORS.

        Use it instead of the library's lock(), whose keys are under /locks/, outside a restricted user's prefix.
        Returns a fencing token, which is higher for each new holder.
        """
        encoded = base64.b64encode(key.encode()).decode()
        read = {"request_range": {"key": encoded}}
        attempt = {
            "compare": [{"key": encoded, "target": "CREATE", "create_revision": 0}],
            "success": [{"request_put": {"key": encoded, "lease": lease.id}}, read],
            "failure": [read],
        }
        while True:
            result = self.post(self.get_url("/kv/txn"), json=attempt)
            [holder] = result["responses"][-1]["response_range"]["kvs"]
            if int(holder.get("lease", 0)) == lease.id:
                return int(holder["create_revision"])
            with self._watch_after(encoded, int(result["header"]["revision"])) as stream:
                for line in filter(None, stream.iter_lines(chunk_size=None)):
                    response = json.loads(line).get("result", {"canceled": True})
                    if "events" in response or "canceled" in response:
                        break

    def _watch_after(self, encoded_key, revision):
        create = {"key": encoded_key, "start_revision": revision + 1, "progress_notify": True}
        # Members send a progress notification every 5 s, unless they have just sent an event.
        return self.session.post(
            self.get_url("/watch"), json={"create_request": create}, stream=True,
            headers={"Grpc-Metadata-Hasleader": "true"}, timeout=(CONNECT_SECONDS, 12),
        )

    def _log_in(self):
        # A login is slow by design, and a member finishes it even if the client has given up.
        response = self.session.post(
            self.get_url("/auth/authenticate"), json=self._login,
            headers={"Authorization": None}, timeout=(CONNECT_SECONDS, 10),
        )
        response.raise_for_status()
        self.session.headers["Authorization"] = response.json()["token"]
