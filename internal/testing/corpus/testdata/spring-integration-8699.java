import java.util.concurrent.locks.Lock;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.integration.redis.util.RedisLockRegistry;

/** Runs a job under a lock with a TTL of ten seconds. */
final class Worker {
  public static void main(String[] args) throws InterruptedException {
    int port = Integer.parseInt(System.getenv("REDIS_PORT"));
    JedisConnectionFactory connections = new JedisConnectionFactory(new RedisStandaloneConfiguration(System.getenv("REDIS_HOST"), port));
    connections.afterPropertiesSet();
    try {
      Lock lock = new RedisLockRegistry(connections, "locks", 10_000).obtain("report");
      if (lock.tryLock()) {
        Thread.sleep(1000);
        new StringRedisTemplate(connections).opsForValue().increment("reports");
        lock.unlock();
      }
    } finally {
      connections.destroy();
    }
  }
}
