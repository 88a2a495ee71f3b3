import java.util.List;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.params.SetParams;

/** A Spring AMQP consumer that publishes under its lock. With BUG=1 it sets the TTL in a second command. */
public final class Orders {
  private static final String LOCK = "lock:orders";
  private static final String RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end";

  private Orders() {}

  public static void main(String[] args) {
    var broker = new CachingConnectionFactory("rabbitmq");
    var template = new RabbitTemplate(broker);
    var container = new SimpleMessageListenerContainer(broker);
    container.setQueueNames("jobs");
    container.setPrefetchCount(1);
    container.setMessageListener(message -> work(template));
    container.afterPropertiesSet();
    container.start();
  }

  private static void work(RabbitTemplate template) {
    var token = UUID.randomUUID().toString();
    try (var redis = new Jedis("redis", 6379)) {
      boolean late = System.getenv("BUG") != null;
      var ifFree = SetParams.setParams().nx();
      if (redis.set(LOCK, token, late ? ifFree : ifFree.ex(10)) == null) {
        LockSupport.parkNanos(1_000_000_000);
        throw new IllegalStateException("busy"); // The container requeues the message.
      }
      try {
        if (late) {
          redis.expire(LOCK, 10);
        }
        template.convertAndSend("audit", "done");
      } finally {
        redis.eval(RELEASE, List.of(LOCK), List.of(token));
      }
    }
  }
}
