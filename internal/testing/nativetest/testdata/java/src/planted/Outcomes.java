package planted;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.params.SetParams;

/** Correct jobs whose bugs show in what happens to the data. The arguments name a job, and the rule of a bug to plant. */
public final class Outcomes {
  private static final String IF_OWNER = "if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end ";
  private static final String RELEASE = IF_OWNER + "return redis.call('del', KEYS[1])";
  private static final String RELEASE_AND_WAKE =
      IF_OWNER + "redis.call('del', KEYS[2]) redis.call('lpush', KEYS[2], 1) return redis.call('del', KEYS[1])";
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
      case "wait" -> jobs.await();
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
      if (redis.set(key, token, LEASE) != null) {
        return true;
      }
      Thread.sleep(200);
    }
    return false;
  }

  private void release(String key) {
    redis.eval(RELEASE, 1, key, token);
  }

  private void await() throws ExecutionException, InterruptedException {
    while (redis.set(KEY, token, LEASE) == null) {
      redis.blpop(10, "wake");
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
}
