package shop;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.core.script.RedisScript;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** Pays an order. A request that is refused the lock deletes it all the same, unless RELEASE=checked. */
@SpringBootApplication
@RestController
public class Shop {
  private static final RedisScript<Long> RELEASE =
      RedisScript.of("return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0", Long.class);

  private final StringRedisTemplate redis;

  Shop(StringRedisTemplate redis) {
    this.redis = redis;
  }

  public static void main(String[] args) {
    SpringApplication.run(Shop.class, args);
  }

  @PostMapping("/orders/{id}/pay")
  ResponseEntity<Void> pay(@PathVariable("id") int id) {
    String lock = "lock:order:" + id;
    String token = UUID.randomUUID().toString();
    try {
      if (!Boolean.TRUE.equals(redis.opsForValue().setIfAbsent(lock, token, Duration.ofSeconds(10)))) {
        return ResponseEntity.status(409).build();
      }
      redis.opsForValue().increment("paid:" + id);
      return ResponseEntity.ok().build();
    } finally {
      if ("checked".equals(System.getenv("RELEASE"))) {
        redis.execute(RELEASE, List.of(lock), token);
      } else {
        redis.delete(lock);
      }
    }
  }
}
