package example;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.core.script.RedisScript;

/** Adds 100 to a balance under a Redis lock. Its release has a bug, which the option --fixed removes. */
@SpringBootApplication
public class Worker implements ApplicationRunner {
  private static final String LOCK = "lock:account";
  private static final RedisScript<Long> DELETE_IF_OWNER =
      RedisScript.of("if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0", Long.class);

  private final StringRedisTemplate redis;

  Worker(StringRedisTemplate redis) {
    this.redis = redis;
  }

  public static void main(String[] args) {
    SpringApplication.run(Worker.class, args).close();
  }

  @Override
  public void run(ApplicationArguments args) throws InterruptedException {
    String token = UUID.randomUUID().toString();
    if (!Boolean.TRUE.equals(redis.opsForValue().setIfAbsent(LOCK, token, Duration.ofSeconds(10)))) {
      return;
    }
    try {
      String balance = redis.opsForValue().get("balance");
      Thread.sleep(1000); // The work.
      redis.opsForValue().set("balance", Long.toString(balance == null ? 100 : Long.parseLong(balance) + 100));
    } finally {
      if (args.containsOption("fixed")) {
        redis.execute(DELETE_IF_OWNER, List.of(LOCK), token);
      } else {
        redis.delete(LOCK);
      }
    }
  }
}
