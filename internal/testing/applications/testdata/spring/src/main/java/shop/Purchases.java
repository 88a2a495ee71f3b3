package shop;

import java.util.List;
import org.springframework.data.jpa.repository.JpaRepository;
import org.springframework.data.jpa.repository.Query;

interface Purchases extends JpaRepository<Purchase, Long> {
  @Query("select p from Purchase p where p.product.id = :product order by p.createdAt desc")
  List<Purchase> findNewestFirst(long product);
}
