package planted;

import com.zaxxer.hikari.HikariDataSource;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.provider.jdbc.JdbcLockProvider;

/** Deposits money through a pool. The arguments name a kind of lock, and the rule of a bug to plant. */
public final class WithJdbc {
  private WithJdbc() {}

  public static void main(String[] args) throws InterruptedException, IOException, SQLException {
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setJdbcUrl("jdbc:postgresql://" + System.getenv("PGHOST") + "/app?user=app&sslmode=disable");
      pool.setMaximumPoolSize(2);
      if (args[0].equals("advisory")) {
        underAdvisoryLock(pool, args[1]);
      } else if (args[0].equals("shedlock-service")) {
        serve(pool, args[1]);
      } else {
        underShedLock(pool, args[1]);
      }
    }
  }

  /** Deposits under ShedLock for each HTTP request. */
  private static void serve(DataSource pool, String bug) throws InterruptedException, IOException, SQLException {
    try (Connection session = pool.getConnection()) {
      select(session, "1"); // The driver loads as part of the boot.
    }
    try (ServerSocket listener = new ServerSocket(8080)) {
      while (true) {
        try (Socket caller = listener.accept()) {
          BufferedReader request = new BufferedReader(new InputStreamReader(caller.getInputStream(), StandardCharsets.UTF_8));
          if (request.lines().anyMatch(String::isEmpty)) {
            String status = underShedLock(pool, bug) ? "200 OK" : "409 Conflict";
            String response = "HTTP/1.1 " + status + "\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
            caller.getOutputStream().write(response.getBytes(StandardCharsets.UTF_8));
          }
        }
      }
    }
  }

  private static void underAdvisoryLock(DataSource pool, String bug) throws InterruptedException, SQLException {
    try (Connection session = pool.getConnection()) {
      if (select(session, "pg_try_advisory_lock(42)::int") == 0) {
        return;
      }
      deposit(session);
      if (bug.equals("releases-on-wrong-connection")) {
        try (Connection other = pool.getConnection()) {
          select(other, "pg_advisory_unlock(42)::int"); // BUG releases-on-wrong-connection
        }
      } else {
        select(session, "pg_advisory_unlock(42)::int");
      }
      Thread.sleep(3000);
    }
  }

  /** Returns whether it has deposited. This provider compares the clients' clocks. */
  private static boolean underShedLock(DataSource pool, String bug) throws InterruptedException, SQLException {
    LockProvider locks = new JdbcLockProvider(pool);
    LockConfiguration lease = new LockConfiguration(Instant.now(), "deposit", Duration.ofSeconds(10), Duration.ZERO);
    Optional<SimpleLock> lock = locks.lock(lease); // BUG expires-by-client-clock
    if (lock.isPresent() || bug.equals("lost-update")) {
      try (Connection session = pool.getConnection()) {
        deposit(session);
      } finally {
        lock.ifPresent(SimpleLock::unlock);
      }
      return true;
    }
    return false;
  }

  private static void deposit(Connection session) throws InterruptedException, SQLException {
    long balance = select(session, "balance FROM accounts WHERE id = 1");
    Thread.sleep(1000);
    try (PreparedStatement update = session.prepareStatement("UPDATE accounts SET balance = ? WHERE id = 1")) {
      update.setLong(1, balance + 1);
      update.executeUpdate(); // BUG lost-update
    }
  }

  private static long select(Connection session, String what) throws SQLException {
    try (Statement query = session.createStatement(); ResultSet rows = query.executeQuery("SELECT " + what)) {
      rows.next();
      return rows.getLong(1);
    }
  }
}
