package planted;

import java.util.ArrayList;
import java.util.List;
import redis.clients.jedis.Jedis;

/** Two jobs on virtual threads, which share one carrier. It needs Java 21, but compiles on 17. */
public final class Jobs {
  private Jobs() {}

  private static void work(String key) {
    try (Jedis redis = new Jedis(System.getenv("REDIS_HOST"), 6379)) {
      redis.incr(key);
      redis.incr(key);
    }
  }

  public static void main(String[] args) throws ReflectiveOperationException, InterruptedException {
    List<Thread> jobs = new ArrayList<>();
    for (String key : List.of("first", "second")) {
      Runnable job = () -> work(key);
      jobs.add((Thread) Thread.class.getMethod("startVirtualThread", Runnable.class).invoke(null, job));
    }
    for (Thread job : jobs) {
      job.join();
    }
  }
}
