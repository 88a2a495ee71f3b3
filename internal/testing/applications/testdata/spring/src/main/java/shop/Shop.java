package shop;

import kiosk.Kiosk;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** Sells products from a stock. Every pool has its default size, as in most applications. */
@SpringBootApplication
public class Shop {
  public static void main(String[] args) {
    SpringApplication.run(System.getenv("LEAN") == null ? Shop.class : Kiosk.class, args);
  }

  @Bean(destroyMethod = "shutdown")
  RedissonClient redisson(@Value("${shop.redis}") String address) {
    Config config = new Config();
    config.useSingleServer().setAddress(address);
    return Redisson.create(config);
  }
}
