// A recipe for the crate etcd-client (with its feature "tls") that survives maintenance, failed hosts, recoveries and
// restores. The library has no backoff, and resolves the name for each new connection.

use etcd_client::{Certificate, Client, ConnectOptions, Error, Identity, TlsOptions, WatchOptions};
use etcd_client::{Compare, CompareOp, PutOptions, Txn, TxnOp, TxnOpResponse};
use std::{fs::read, time::Duration};
use tokio::time::{Instant, sleep, timeout};

/// The deadline to give each request, with `tokio::time::timeout`. Retry after it.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
const PAUSE: Duration = Duration::from_millis(500);

/// Takes the folder of the certificate files. With an empty user, the certificate names the user.
pub async fn connect(endpoint: &str, folder: &str, user: &str, password: &str) -> Result<Client, Error> {
    let file = |name| read(format!("{folder}/{name}"));
    let tls = TlsOptions::new()
        .ca_certificate(Certificate::from_pem(file("ca.pem")?))
        .identity(Identity::from_pem(file("client.pem")?, file("client-key.pem")?));
    let mut options = ConnectOptions::new()
        .with_tls(tls)
        // A login is slow by design, and a member finishes it even if the client has given up.
        .with_timeout(Duration::from_secs(10))
        // The name's addresses share this timeout, so a silent one does not use it up.
        .with_connect_timeout(Duration::from_secs(2))
        // A failed host does not close its connections.
        .with_keep_alive(Duration::from_secs(6), Duration::from_secs(3))
        .with_keep_alive_while_idle(false)
        .with_require_leader(true);
    if !user.is_empty() {
        options = options.with_user(user, password).with_auto_token_refresh(true);
    }
    Client::connect([endpoint], Some(options)).await
}

/// Reports the key's value and every change (empty if the key is absent), until it is dropped.
/// If the history is gone, as after a restore, it continues with the current value.
pub async fn watch(mut client: Client, key: &str, mut on_value: impl FnMut(&[u8]), mut on_error: impl FnMut(Error)) {
    let mut revision = 0;
    loop {
        let follow = async {
            let read = client.get(key, None).await?; // also checks the login
            if revision == 0 {
                on_value(read.kvs().first().map_or(&[], |kv| kv.value()));
                revision = read.header().map_or(0, |header| header.revision());
            }
            let options = WatchOptions::new().with_start_revision(revision + 1).with_progress_notify();
            let mut stream = client.watch(key, Some(options)).await?;
            while let Some(response) = stream.message().await? {
                if response.compact_revision() != 0 {
                    revision = 0;
                }
                if response.canceled() {
                    break;
                }
                if !response.created() && response.events().is_empty() {
                    revision = response.header().map_or(revision, |header| header.revision());
                }
                for kv in response.events().iter().filter_map(|event| event.kv()) {
                    on_value(kv.value());
                    revision = kv.mod_revision();
                }
            }
            Ok(())
        };
        if let Err(error) = follow.await {
            on_error(error);
        }
        sleep(PAUSE).await;
    }
}

/// Renews a lease. Returns when it may have expired: stop the work that it protects.
pub async fn keep_alive(mut client: Client, lease: i64, ttl: Duration) {
    let mut expires = Instant::now() + ttl;
    while Instant::now() < expires {
        let sent = Instant::now();
        if let Ok(Ok(_)) = timeout(REQUEST_TIMEOUT, client.lease_keep_alive(lease)).await {
            expires = sent + ttl;
            sleep(ttl / 3).await;
            continue;
        }
        // Unlike a renewal, this request logs in again.
        if client.lease_time_to_live(lease, None).await.is_ok_and(|left| left.ttl() < 0) {
            return;
        }
        sleep(PAUSE).await;
    }
}

/// Waits for a lock, which is held until the lease is revoked or expires. Retry after an error.
/// Use it instead of `Client::lock`: etcd's Lock service refuses restricted users that have to wait.
/// Returns a fencing token, which is higher for each new holder.
pub async fn acquire(mut client: Client, key: &str, lease: i64) -> Result<i64, Error> {
    let attempt = Txn::new()
        .when([Compare::create_revision(key, CompareOp::Equal, 0)])
        .and_then([TxnOp::put(key, "", Some(PutOptions::new().with_lease(lease))), TxnOp::get(key, None)])
        .or_else([TxnOp::get(key, None)]);
    loop {
        let result = client.txn(attempt.clone()).await?;
        if let Some(TxnOpResponse::Get(read)) = result.op_responses().last() {
            if let Some(holder) = read.kvs().iter().find(|holder| holder.lease() == lease) {
                return Ok(holder.create_revision());
            }
        }
        let revision = result.header().map_or(0, |header| header.revision());
        let mut stream = client.watch(key, Some(WatchOptions::new().with_start_revision(revision + 1))).await?;
        let change = async {
            while stream.message().await?.is_some_and(|response| response.events().is_empty()) {}
            Ok::<(), Error>(())
        };
        // The watch may have been canceled.
        timeout(Duration::from_secs(10), change).await.unwrap_or(Ok(()))?;
    }
}
