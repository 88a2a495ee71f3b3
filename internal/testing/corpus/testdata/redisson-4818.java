import java.util.concurrent.TimeUnit;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** Uses one lock object twice: with a lease of an hour, and then with a watchdog of ten seconds. */
final class Worker {
  public static void main(String[] args) throws InterruptedException {
    Config config = new Config().setLockWatchdogTimeout(10_000).setNettyThreads(2);
    config.useSingleServer().setAddress(System.getenv("REDIS_URL")).setConnectionMinimumIdleSize(1);
    RedissonClient redis = Redisson.create(config);
    try {
      RLock lock = redis.getLock("lock:report");
      if (lock.tryLock(0, 1, TimeUnit.HOURS)) {
        redis.getAtomicLong("imports").incrementAndGet();
        lock.unlock();
      }
      if (lock.tryLock()) {
        Thread.sleep(1000);
        redis.getAtomicLong("reports").incrementAndGet();
        lock.unlock();
      }
    } finally {
      redis.shutdown();
    }
  }
}
