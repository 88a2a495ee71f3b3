package planted;

import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.params.SetParams;

/** Correct jobs whose bugs show in what happens to the data. The arguments name a job, and the rule of a bug to plant. */
public final class Outcomes {
  private static final String IF_OWNER = "if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end ";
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

  public static void main(String[] args) throws ExecutionException, InterruptedException {
    Outcomes jobs = new Outcomes(args[1]);
    switch (args[0]) {
      case "wait" -> jobs.await();
      case "exit" -> System.exit(1);
      default -> throw new IllegalArgumentException(args[0]);
    }
  }

  private static Jedis connect() {
    return new Jedis(System.getenv("REDIS_HOST"), 6379);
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
}
