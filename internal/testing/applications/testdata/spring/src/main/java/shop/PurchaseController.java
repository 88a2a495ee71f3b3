package shop;

import jakarta.validation.Valid;
import jakarta.validation.constraints.NotBlank;
import jakarta.validation.constraints.Positive;
import java.math.BigDecimal;
import java.util.List;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

@RestController
@RequestMapping("/products/{id}/purchases")
class PurchaseController {
  record Order(@NotBlank String customer, @Positive int quantity) {}

  record Receipt(long id, BigDecimal total) {
    static Receipt of(Purchase purchase) {
      return new Receipt(purchase.getId(), purchase.getTotal());
    }
  }

  private final Checkout checkout;
  private final Purchases purchases;

  PurchaseController(Checkout checkout, Purchases purchases) {
    this.checkout = checkout;
    this.purchases = purchases;
  }

  @PostMapping
  @ResponseStatus(HttpStatus.CREATED)
  Receipt buy(@PathVariable long id, @Valid @RequestBody Order order) throws InterruptedException {
    return Receipt.of(checkout.buy(id, order.customer(), order.quantity()));
  }

  @GetMapping
  List<Receipt> list(@PathVariable long id) {
    return purchases.findNewestFirst(id).stream().map(Receipt::of).toList();
  }
}
