import java.time.Instant;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.provider.redis.spring.RedisLockProvider;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Runs a job under a lock of at most ten seconds. */
final class Worker {
  public static void main(String[] args) {
    int port = Integer.parseInt(System.getenv("REDIS_PORT"));
    JedisConnectionFactory connections = new JedisConnectionFactory(new RedisStandaloneConfiguration(System.getenv("REDIS_HOST"), port));
    connections.afterPropertiesSet();
    StringRedisTemplate redis = new StringRedisTemplate(connections);
    Runnable job = () -> redis.opsForValue().increment("reports", 1);
    try {
      new DefaultLockingTaskExecutor(new RedisLockProvider(connections))
          .executeWithLock(job, new LockConfiguration("report", Instant.now().plusSeconds(10)));
    } finally {
      connections.destroy();
    }
  }
}
