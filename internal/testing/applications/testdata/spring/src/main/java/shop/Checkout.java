package shop;

import java.util.concurrent.TimeUnit;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Service;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.server.ResponseStatusException;

/** With BUG=force-unlock, a request that is refused the lock deletes it all the same. */
@Service
class Checkout {
  private static final int LEASE_SECONDS = 10;

  private final RedissonClient redisson;
  private final TransactionTemplate transaction;
  private final Products products;
  private final Purchases purchases;
  private final boolean forcesUnlock;

  Checkout(RedissonClient redisson, TransactionTemplate transaction, Products products, Purchases purchases,
      @Value("${BUG:}") String bug) {
    this.redisson = redisson;
    this.transaction = transaction;
    this.products = products;
    this.purchases = purchases;
    this.forcesUnlock = bug.equals("force-unlock");
  }

  Purchase buy(long id, String customer, int quantity) throws InterruptedException {
    RLock lock = redisson.getLock("lock:product:" + id);
    boolean acquired = lock.tryLock(0, LEASE_SECONDS, TimeUnit.SECONDS);
    try {
      if (!acquired) {
        throw new ResponseStatusException(HttpStatus.CONFLICT, "the product is busy");
      }
      return transaction.execute(status -> sell(id, customer, quantity));
    } finally {
      if (forcesUnlock) {
        lock.forceUnlock();
      } else if (acquired) {
        lock.unlock();
      }
    }
  }

  private Purchase sell(long id, String customer, int quantity) {
    Product product = products.findById(id).orElseThrow(() -> new ResponseStatusException(HttpStatus.NOT_FOUND));
    if (product.getStock() < quantity) {
      throw new ResponseStatusException(HttpStatus.GONE, product.getName() + " is sold out");
    }
    product.setStock(product.getStock() - quantity);
    return purchases.save(new Purchase(product, customer, quantity));
  }
}
