package planted;

import io.lettuce.core.RedisClient;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.SetArgs;
import io.lettuce.core.api.sync.RedisCommands;

/** A job under a lock, whose commands Netty's threads send. The name of a rule as its argument plants a bug. */
public final class WithLettuce {
  private static final String KEY = "lock:doc";
  private static final String RELEASE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";

  private WithLettuce() {}

  public static void main(String[] args) throws InterruptedException {
    try (RedisClient client = RedisClient.create(System.getenv("REDIS_URL"))) {
      RedisCommands<String, String> redis = client.connect().sync();
      String name = System.getenv("NAME");
      if (redis.set(KEY, name, SetArgs.Builder.nx().ex(10)) == null) {
        return;
      }
      Thread.sleep(1000);
      redis.set("doc", name);
      if (args[0].equals("releases-foreign-lock")) {
        redis.del(KEY); // BUG releases-foreign-lock
      } else {
        redis.eval(RELEASE, ScriptOutputType.INTEGER, new String[] {KEY}, name);
      }
    }
  }
}
