package shop;

import jakarta.persistence.Entity;
import jakarta.persistence.FetchType;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.Table;
import java.math.BigDecimal;
import java.time.Instant;

@Entity
@Table(name = "purchases")
public class Purchase {
  @Id
  @GeneratedValue(strategy = GenerationType.IDENTITY)
  private Long id;

  @ManyToOne(fetch = FetchType.LAZY, optional = false)
  private Product product;

  private String customer;
  private int quantity;
  private BigDecimal total;
  private Instant createdAt;

  protected Purchase() {}

  Purchase(Product product, String customer, int quantity) {
    this.product = product;
    this.customer = customer;
    this.quantity = quantity;
    this.total = product.getPrice().multiply(BigDecimal.valueOf(quantity));
    this.createdAt = Instant.now();
  }

  public Long getId() {
    return id;
  }

  public BigDecimal getTotal() {
    return total;
  }
}
