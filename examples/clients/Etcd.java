// A recipe for jetcd (io.etcd:jetcd-core) that survives maintenance, failed hosts, recoveries and restores.
// gRPC's backoff cannot be limited in Java, so it replaces the client when the connection fails.

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchResponse;
import io.grpc.Status;
import java.io.File;
import java.net.URI;
import java.security.Security;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;

public final class Etcd {
  static {
    // The JVM and gRPC each cache addresses for 30 s. This must run before the JVM's first DNS lookup.
    Security.setProperty("networkaddress.cache.ttl", "2");
    Security.setProperty("networkaddress.cache.negative.ttl", "1");
    System.setProperty("networkaddress.cache.ttl", "2");
  }

  private final Callable<Client> connect;
  private Client current;
  private long createdAt;

  /** Takes the folder of the certificate files. With an empty user, the certificate names the user. */
  public Etcd(String endpoint, String folder, String user, String password) {
    connect = () -> {
      ClientBuilder builder = Client.builder()
          // With endpoints(), jetcd would use only one of the name's addresses.
          .target("dns:///" + URI.create(endpoint).getAuthority())
          .sslContext(tls -> tls.trustManager(new File(folder, "ca.pem"))
              .keyManager(new File(folder, "client.pem"), new File(folder, "client-key.pem")))
          // A failed host does not close its connections.
          .keepaliveTime(Duration.ofSeconds(10))
          .keepaliveTimeout(Duration.ofSeconds(3))
          .keepaliveWithoutCalls(false);
      if (!user.isEmpty()) builder.user(ByteSequence.from(user, UTF_8)).password(ByteSequence.from(password, UTF_8));
      return builder.build();
    };
  }

  /** Makes one request, such as {@code call(c -> c.getKVClient().put(key, value))}. Retry if it throws. */
  public <T> T call(Function<Client, CompletableFuture<T>> request) throws Exception {
    Client client = client();
    try {
      return request.apply(client).get(2, SECONDS);
    } catch (TimeoutException | ExecutionException error) {
      Status.Code code = Status.fromThrowable(error).getCode();
      boolean isBroken = code == Status.Code.UNAVAILABLE || code == Status.Code.UNAUTHENTICATED;
      if (isBroken || error instanceof TimeoutException) discard(client);
      throw error;
    }
  }

  /**
   * Reports the key's value and every change (empty if the key is absent), until the thread is interrupted.
   * If the history is gone, as after a restore, it continues with the current value.
   */
  public void watch(ByteSequence key, Consumer<ByteSequence> onValue, Consumer<Exception> onError)
      throws InterruptedException {
    for (long revision = 0; ; Thread.sleep(500)) {
      try {
        var read = call(client -> client.getKVClient().get(key)); // also checks the connection and the login
        if (revision == 0) {
          onValue.accept(read.getKvs().isEmpty() ? ByteSequence.EMPTY : read.getKvs().get(0).getValue());
          revision = read.getHeader().getRevision();
        }
        var options = WatchOption.builder().withRevision(revision + 1).withProgressNotify(true).withRequireLeader(true);
        var messages = new LinkedBlockingQueue<Object>();
        var listener = Watch.listener(messages::add, messages::add, () -> messages.add("closed"));
        try (var watcher = client().getWatchClient().watch(key, options.build(), listener)) {
          Object message;
          // Members send a progress notification every 5 s, unless they have just sent an event.
          while ((message = messages.poll(12, SECONDS)) instanceof WatchResponse response) {
            if (response.isProgressNotify()) revision = response.getHeader().getRevision();
            for (var event : response.getEvents()) {
              onValue.accept(event.getKeyValue().getValue());
              revision = event.getKeyValue().getModRevision();
            }
          }
          if (message instanceof CompactedException) revision = 0;
          if (message instanceof Exception error) throw error;
        }
      } catch (InterruptedException error) {
        throw error;
      } catch (Exception error) {
        onError.accept(error);
      }
    }
  }

  /** Renews a lease. Returns when it may have expired: stop the work that it protects. */
  public void keepAlive(long lease, Duration ttl) throws InterruptedException {
    for (long expires = System.nanoTime() + ttl.toNanos(); System.nanoTime() - expires < 0; ) {
      long sent = System.nanoTime();
      try {
        call(client -> client.getLeaseClient().keepAliveOnce(lease));
        expires = sent + ttl.toNanos();
        Thread.sleep(ttl.toMillis() / 3);
      } catch (InterruptedException error) {
        throw error;
      } catch (Exception error) {
        if (error.getCause() instanceof EtcdException cause && cause.getErrorCode() == ErrorCode.NOT_FOUND) return;
        Thread.sleep(500);
      }
    }
  }

  /**
   * Waits for a lock, which is held until the lease is revoked or expires. Retry if it throws.
   * Use it instead of getLockClient(): etcd's Lock service refuses restricted users that have to wait.
   *
   * @return a fencing token, which is higher for each new holder
   */
  public long acquire(ByteSequence key, long lease) throws Exception {
    var isFree = new Cmp(key, Cmp.Op.EQUAL, CmpTarget.createRevision(0));
    var take = Op.put(key, ByteSequence.EMPTY, PutOption.builder().withLeaseId(lease).build());
    var read = Op.get(key, GetOption.DEFAULT);
    while (true) {
      var result = call(client -> client.getKVClient().txn().If(isFree).Then(take, read).Else(read).commit());
      var holder = result.getGetResponses().get(0).getKvs().get(0);
      if (holder.getLease() == lease) return holder.getCreateRevision();
      var options = WatchOption.builder().withRevision(result.getHeader().getRevision() + 1).build();
      var changed = new CountDownLatch(1);
      try (var watcher = client().getWatchClient().watch(key, options, response -> changed.countDown())) {
        changed.await(10, SECONDS); // the watch may have ended
      }
    }
  }

  private synchronized Client client() throws Exception {
    if (current == null) {
      current = connect.call();
      createdAt = System.nanoTime();
    }
    return current;
  }

  private synchronized void discard(Client client) {
    // A new client must have time to log in, which is slow by design.
    if (current != client || System.nanoTime() - createdAt < SECONDS.toNanos(10)) return;
    current = null;
    client.close();
  }
}
