package planted;

import java.util.concurrent.TimeUnit;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.client.RedisException;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;

/** A job under Redisson's lock, which its watchdog renews. The name of a rule as its argument plants a bug. */
public final class WithRedisson {
  private WithRedisson() {}

  public static void main(String[] args) throws InterruptedException {
    Config config = new Config().setCodec(StringCodec.INSTANCE).setLockWatchdogTimeout(10_000);
    config.useSingleServer().setAddress(System.getenv("REDIS_URL"));
    RedissonClient redis = Redisson.create(config);
    try {
      work(redis, args[0]);
    } catch (RedisException | IllegalMonitorStateException e) {
      System.out.println(e.getClass().getName());
    } finally {
      redis.shutdown();
    }
  }

  private static void work(RedissonClient redis, String bug) throws InterruptedException {
    RLock lock = redis.getLock("lock:doc");
    if (!lock.tryLock()) {
      return;
    }
    try {
      TimeUnit.SECONDS.sleep(4);
      if (bug.equals("ignores-lost-lock") || lock.isHeldByCurrentThread()) {
        redis.getBucket("doc").set(System.getenv("NAME"));
      }
    } finally {
      if (bug.equals("releases-foreign-lock")) {
        lock.forceUnlock(); // BUG releases-foreign-lock
      } else {
        lock.unlock();
      }
    }
  }
}
