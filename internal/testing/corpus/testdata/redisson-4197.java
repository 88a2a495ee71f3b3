import java.util.concurrent.TimeUnit;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** Runs a job under a spin lock with a lease of ten seconds, for which it waits up to one second. */
final class Worker {
  public static void main(String[] args) throws InterruptedException {
    Config config = new Config().setNettyThreads(2);
    config.useSingleServer().setAddress(System.getenv("REDIS_URL")).setConnectionMinimumIdleSize(1);
    RedissonClient redis = Redisson.create(config);
    try {
      RLock lock = redis.getSpinLock("lock:report");
      if (lock.tryLock(1, 10, TimeUnit.SECONDS)) {
        Thread.sleep(2000);
        redis.getAtomicLong("reports").incrementAndGet();
        lock.unlock();
      }
    } finally {
      redis.shutdown();
    }
  }
}
