import java.util.concurrent.TimeUnit;
import org.redisson.Redisson;
import org.redisson.RedissonMultiLock;
import org.redisson.api.RBucket;
import org.redisson.api.RedissonClient;
import org.redisson.client.codec.LongCodec;
import org.redisson.config.Config;

/** Updates a balance under a multi-lock with a lease of ten seconds, for which it does not wait. */
final class Worker {
  public static void main(String[] args) throws InterruptedException {
    Config config = new Config().setCodec(LongCodec.INSTANCE).setNettyThreads(2);
    config.useSingleServer().setAddress(System.getenv("REDIS_URL")).setConnectionMinimumIdleSize(1);
    RedissonClient redis = Redisson.create(config);
    try {
      RedissonMultiLock lock = new RedissonMultiLock(redis.getLock("lock:account"));
      if (lock.tryLock(-1, 10, TimeUnit.SECONDS)) {
        RBucket<Long> balance = redis.getBucket("balance");
        Long before = balance.get();
        Thread.sleep(1000);
        balance.set(before == null ? 1 : before + 1);
        lock.unlock();
      }
    } finally {
      redis.shutdown();
    }
  }
}
