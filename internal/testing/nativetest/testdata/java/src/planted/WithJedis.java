package planted;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.params.SetParams;

/** A correct job under a renewed lock. The name of a rule as its argument plants a bug. */
public final class WithJedis {
  private static final String IF_OWNER = "if redis.call('get', KEYS[1]) == ARGV[1] then return ";
  private static final String RENEW = IF_OWNER + "redis.call('pexpire', KEYS[1], ARGV[2]) else return 0 end";
  private static final String RELEASE = IF_OWNER + "redis.call('del', KEYS[1]) else return 0 end";
  private static final String KEY = "lock:doc";
  private static final long TTL = 10_000;

  private final String bug;
  private final String token = UUID.randomUUID().toString();
  private final CountDownLatch lost = new CountDownLatch(1);
  private Jedis redis;

  private WithJedis(String bug) {
    this.bug = bug;
  }

  public static void main(String[] args) throws InterruptedException {
    new WithJedis(args[0]).run();
  }

  /** After an error the connection is replaced, because a late reply would answer the next command. */
  private synchronized boolean succeeds(BooleanSupplier step) {
    try {
      if (redis == null) {
        redis = new Jedis(System.getenv("REDIS_HOST"), 6379);
      }
      return step.getAsBoolean();
    } catch (JedisException e) {
      redis = null;
      return false;
    }
  }

  private boolean acquire() {
    return redis.set(KEY, token, SetParams.setParams().nx().px(TTL)) != null;
  }

  private boolean renew() {
    List<String> arguments = List.of(token, Long.toString(TTL));
    return redis.eval(RENEW, List.of(KEY), arguments).equals(1L); // BUG renews-after-release
  }

  private boolean release() {
    if (bug.equals("releases-foreign-lock")) {
      return redis.del(KEY) == 1; // BUG releases-foreign-lock
    }
    return redis.eval(RELEASE, 1, KEY, token).equals(1L);
  }

  private void run() throws InterruptedException {
    System.out.println("lock: acquire doc");
    if (!succeeds(this::acquire)) {
      System.out.println("lock: acquired doc failed");
      return;
    }
    System.out.println("lock: acquired doc");
    ScheduledExecutorService watchdog = new ScheduledThreadPoolExecutor(1);
    watchdog.scheduleWithFixedDelay(() -> {
      if (!succeeds(this::renew)) {
        lost.countDown();
      }
    }, 3, 3, TimeUnit.SECONDS);
    if (!lost.await(4, TimeUnit.SECONDS)) {
      succeeds(() -> redis.set("doc", token) != null);
    }
    if (!bug.equals("renews-after-release")) {
      watchdog.shutdown();
    }
    System.out.println("lock: release doc");
    System.out.println(succeeds(this::release) ? "lock: released doc" : "lock: released doc failed");
    Thread.sleep(3000);
    watchdog.shutdown();
  }
}
