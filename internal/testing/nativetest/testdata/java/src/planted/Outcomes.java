package planted;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.params.SetParams;

/** Correct jobs whose bugs show in what happens to the data and to waiters. The arguments name a job, and the rule of a bug to plant. */
public final class Outcomes {
  private static final String IF_OWNER = "if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end ";
  private static final String RENEW = IF_OWNER + "return redis.call('pexpire', KEYS[1], ARGV[2])";
  private static final String RELEASE = IF_OWNER + "return redis.call('del', KEYS[1])";
  private static final String RELEASE_AND_WAKE =
      IF_OWNER + "redis.call('del', KEYS[2]) redis.call('lpush', KEYS[2], 1) return redis.call('del', KEYS[1])";
  private static final String WRITE_FENCED =
      "if tonumber(ARGV[1]) >= tonumber(redis.call('get', KEYS[1]) or 0) then redis.call('set', KEYS[1], ARGV[1]) end";
  private static final String KEY = "lock:doc";
  private static final SetParams LEASE = SetParams.setParams().nx().px(10_000);

  private final Jedis redis = connect();
  private final String token = UUID.randomUUID().toString();
  private final String bug;

  private Outcomes(String bug) {
    this.bug = bug;
  }

  public static void main(String[] args) throws ExecutionException, InterruptedException, IOException {
    Outcomes jobs = new Outcomes(args[1]);
    switch (args[0]) {
      case "deposit" -> jobs.deposit();
      case "transfer" -> jobs.transfer();
      case "pay" -> jobs.pay();
      case "snapshot" -> jobs.snapshot();
      case "wait" -> jobs.await();
      case "renew" -> jobs.renew();
      case "sell" -> jobs.serve();
      case "exit" -> System.exit(1);
      default -> throw new IllegalArgumentException(args[0]);
    }
  }

  private static Jedis connect() {
    return new Jedis(System.getenv("REDIS_HOST"), 6379);
  }

  private boolean acquire(String key) throws InterruptedException {
    for (int attempt = 0; attempt < 20; attempt++) {
      if (redis.set(key, token, LEASE) != null) { // BUG deadlock, BUG stranded-lock
        return true;
      }
      Thread.sleep(200);
    }
    return false;
  }

  private void release(String key) {
    redis.eval(RELEASE, 1, key, token);
  }

  private void deposit() throws InterruptedException {
    String early = bug.equals("lost-update") ? redis.get("balance") : null; // BUG lost-update
    if (!acquire(KEY)) {
      return;
    }
    String balance = bug.equals("lost-update") ? early : redis.get("balance");
    Thread.sleep(1000);
    redis.set("balance", Long.toString(balance == null ? 1 : Long.parseLong(balance) + 1));
    release(KEY);
    if (bug.equals("crashes-after-release") && redis.eval(RELEASE, 1, KEY, token).equals(0L)) { // BUG crashes-after-release
      throw new IllegalMonitorStateException("not the owner");
    }
  }

  private void transfer() throws InterruptedException {
    boolean reversed = bug.equals("deadlock") && !System.getenv("NAME").equals("c1");
    List<String> keys = reversed ? List.of("lock:b", "lock:a") : List.of("lock:a", "lock:b");
    if (acquire(keys.get(0))) {
      if (acquire(keys.get(1))) {
        redis.incr("transfers");
        release(keys.get(1));
      }
      release(keys.get(0));
    }
  }

  private void pay() throws InterruptedException {
    if (bug.equals("extra-writes") && redis.exists("paid") || !acquire(KEY)) {
      return;
    }
    if (bug.equals("extra-writes") || !redis.exists("paid")) {
      redis.incrBy("payouts", 50); // BUG extra-writes
      redis.setnx("paid", "1");
    } else if (bug.equals("stranded-lock")) {
      return;
    }
    release(KEY);
  }

  private void snapshot() throws InterruptedException {
    long fence = bug.equals("token-before-grant") ? redis.incr("tokens") : 0; // BUG token-before-grant
    if (acquire(KEY)) {
      fence = fence == 0 ? redis.incr("tokens") : fence;
      Thread.sleep(500);
      redis.eval(WRITE_FENCED, 1, "snapshot", Long.toString(fence));
      release(KEY);
    }
  }

  private void await() throws ExecutionException, InterruptedException {
    while (redis.set(KEY, token, LEASE) == null) {
      redis.blpop(bug.equals("stalled-waiter") ? 10_000 : 10, "wake"); // BUG stalled-waiter
    }
    redis.set("doc", "draft of " + token);
    Thread.sleep(1000);
    FutureTask<String> upload = new FutureTask<>(() -> {
      Thread.sleep(20);
      return connect().set("doc", token); // BUG stale-write
    });
    new Thread(upload).start();
    if (!bug.equals("stale-write")) {
      upload.get();
    }
    redis.eval(RELEASE_AND_WAKE, 2, KEY, "wake", token);
  }

  private void serve() throws IOException {
    HttpServer server = HttpServer.create(new InetSocketAddress(8080), 0);
    server.createContext("/seat", exchange -> {
      try (exchange) {
        exchange.sendResponseHeaders(new Outcomes(bug).sell() ? 201 : 409, -1);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    });
    server.start();
  }

  private boolean sell() throws InterruptedException {
    if (redis.exists("sold") || !acquire(KEY)) { // BUG accepts-twice
      return false;
    }
    boolean sold = redis.setnx("sold", token) == 1 || bug.equals("accepts-twice");
    release(KEY);
    return sold;
  }

  /** The work lasts a little longer than the TTL. */
  private void renew() throws InterruptedException {
    System.out.println("lock: acquire doc");
    if (redis.set(KEY, token, LEASE) == null) {
      System.out.println("lock: acquired doc failed");
      return;
    }
    System.out.println("lock: acquired doc");
    String ttl = bug.equals("implausible-ttl") ? "10000000" : "10000";
    boolean held = true;
    boolean renewing = true;
    for (int step = 0; held && step < 4; step++) {
      Thread.sleep(3000);
      try {
        held = !renewing || redis.eval(RENEW, 1, KEY, token, ttl).equals(1L); // BUG overlap-after-fault, BUG implausible-ttl
      } catch (JedisDataException e) {
        renewing = !bug.equals("overlap-after-fault");
      }
    }
    System.out.println("lock: release doc");
    release(KEY);
    System.out.println("lock: released doc");
  }
}
